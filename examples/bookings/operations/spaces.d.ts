// Generated from config.yaml by `employee-gateway start` or `types`. Do not edit.

export interface Attachment {
  readonly id: number;
  readonly commentId: number;
  readonly name: string;
  readonly content: string;
}

export interface BookingLabel {
  readonly id: number;
  readonly organizationId: number;
  readonly bookingId: number;
  readonly labelId: number;
}

export interface Booking {
  readonly id: number;
  readonly organizationId: number;
  readonly bookedBy: string;
  readonly title: string;
  readonly roomId: number;
  readonly startsAt: string;
  readonly endsAt: string;
  readonly status: ('TENTATIVE' | 'CONFIRMED' | 'CANCELED');
  readonly priceCents: number;
  readonly holdUntil: string | null;
}

export interface Comment {
  readonly id: number;
  readonly bookingId: number;
  readonly author: string;
  readonly text: string;
  readonly createdAt: string;
}

export interface Invitation {
  readonly id: number;
  readonly organizationId: number;
  readonly email: string;
  readonly role: ('ADMIN' | 'MEMBER' | 'VIEWER');
  readonly emailVerified: boolean;
}

export interface Label {
  readonly id: number;
  readonly organizationId: number;
  readonly name: string;
}

export interface Membership {
  readonly id: number;
  readonly organizationId: number;
  readonly user: string;
  readonly role: ('ADMIN' | 'MEMBER' | 'VIEWER');
  readonly email: string | null;
}

export interface Organization {
  readonly id: number;
  readonly slug: string;
  readonly name: string;
  readonly isClosed: boolean;
}

export interface Payment {
  readonly id: number;
  readonly reference: string;
  readonly bookingId: number | null;
  readonly cents: number;
  readonly isRefundDue: boolean;
}

export interface Room {
  readonly id: number;
  readonly organizationId: number;
  readonly name: string;
  readonly priceCents: number;
}

interface _Spaces {
  attachments: {
    row: Attachment;
    newRow: {
      id?: number | undefined;
      commentId: number;
      name: string;
      content: string;
    };
    filter: {
      id?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      commentId?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      name?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      content?: { eq?: string; in?: readonly string[]; ne?: string };
      comment?: _Spaces['comments']['filter'];
      and?: readonly _Spaces['attachments']['filter'][];
      or?: readonly _Spaces['attachments']['filter'][];
      not?: _Spaces['attachments']['filter'];
      search?: string;
    };
    order: 'id' | 'commentId' | 'name' | 'content';
    permission: 'attachments:read' | 'attachments:write';
  };
  booking_labels: {
    row: BookingLabel;
    newRow: {
      id?: number | undefined;
      organizationId: number;
      bookingId: number;
      labelId: number;
    };
    filter: {
      id?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      organizationId?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      bookingId?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      labelId?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      organization?: _Spaces['organizations']['filter'];
      booking?: _Spaces['bookings']['filter'];
      label?: _Spaces['labels']['filter'];
      and?: readonly _Spaces['booking_labels']['filter'][];
      or?: readonly _Spaces['booking_labels']['filter'][];
      not?: _Spaces['booking_labels']['filter'];
    };
    order: 'id' | 'organizationId' | 'bookingId' | 'labelId';
    permission: 'booking_labels:read' | 'booking_labels:write';
  };
  bookings: {
    row: Booking;
    newRow: {
      id?: number | undefined;
      organizationId: number;
      bookedBy: string;
      title: string;
      roomId: number;
      startsAt: string;
      endsAt: string;
      status?: ('TENTATIVE' | 'CONFIRMED' | 'CANCELED') | undefined;
      priceCents?: number | undefined;
      holdUntil?: string | null | undefined;
    };
    children: {
      bookingLabels: ['booking_labels', 'bookingId', 'organizationId'];
      comments: ['comments', 'bookingId'];
      payments: ['payments', 'bookingId'];
    };
    filter: {
      id?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      organizationId?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      bookedBy?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      title?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      roomId?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      startsAt?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; ne?: string };
      endsAt?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; ne?: string };
      status?: { eq?: ('TENTATIVE' | 'CONFIRMED' | 'CANCELED'); in?: readonly ('TENTATIVE' | 'CONFIRMED' | 'CANCELED')[]; ne?: ('TENTATIVE' | 'CONFIRMED' | 'CANCELED') };
      priceCents?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      holdUntil?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; isNull?: boolean; ne?: string };
      organization?: _Spaces['organizations']['filter'];
      room?: _Spaces['rooms']['filter'];
      bookingLabels?: _Spaces['booking_labels']['filter'];
      comments?: _Spaces['comments']['filter'];
      payments?: _Spaces['payments']['filter'];
      and?: readonly _Spaces['bookings']['filter'][];
      or?: readonly _Spaces['bookings']['filter'][];
      not?: _Spaces['bookings']['filter'];
      search?: string;
    };
    order: 'id' | 'organizationId' | 'bookedBy' | 'title' | 'roomId' | 'startsAt' | 'endsAt' | 'status' | 'priceCents' | 'holdUntil';
    permission: 'bookings:read' | 'bookings:write';
  };
  comments: {
    row: Comment;
    newRow: {
      id?: number | undefined;
      bookingId: number;
      author?: string | undefined;
      text: string;
      createdAt?: string | undefined;
    };
    children: {
      attachments: ['attachments', 'commentId'];
    };
    filter: {
      id?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      bookingId?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      author?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      text?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      createdAt?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; ne?: string };
      booking?: _Spaces['bookings']['filter'];
      attachments?: _Spaces['attachments']['filter'];
      and?: readonly _Spaces['comments']['filter'][];
      or?: readonly _Spaces['comments']['filter'][];
      not?: _Spaces['comments']['filter'];
      search?: string;
    };
    order: 'id' | 'bookingId' | 'author' | 'text' | 'createdAt';
    permission: 'comments:read' | 'comments:write';
  };
  invitations: {
    row: Invitation;
    newRow: {
      id?: number | undefined;
      organizationId: number;
      email: string;
      role?: ('ADMIN' | 'MEMBER' | 'VIEWER') | undefined;
      emailVerified?: boolean | undefined;
    };
    filter: {
      id?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      organizationId?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      email?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      role?: { eq?: ('ADMIN' | 'MEMBER' | 'VIEWER'); in?: readonly ('ADMIN' | 'MEMBER' | 'VIEWER')[]; ne?: ('ADMIN' | 'MEMBER' | 'VIEWER') };
      emailVerified?: { eq?: boolean; ne?: boolean };
      organization?: _Spaces['organizations']['filter'];
      and?: readonly _Spaces['invitations']['filter'][];
      or?: readonly _Spaces['invitations']['filter'][];
      not?: _Spaces['invitations']['filter'];
      search?: string;
    };
    order: 'id' | 'organizationId' | 'email' | 'role' | 'emailVerified';
    permission: 'invitations:read' | 'invitations:write';
  };
  labels: {
    row: Label;
    newRow: {
      id?: number | undefined;
      organizationId: number;
      name: string;
    };
    children: {
      bookingLabels: ['booking_labels', 'labelId', 'organizationId'];
    };
    filter: {
      id?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      organizationId?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      name?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      organization?: _Spaces['organizations']['filter'];
      bookingLabels?: _Spaces['booking_labels']['filter'];
      and?: readonly _Spaces['labels']['filter'][];
      or?: readonly _Spaces['labels']['filter'][];
      not?: _Spaces['labels']['filter'];
      search?: string;
    };
    order: 'id' | 'organizationId' | 'name';
    permission: 'labels:read' | 'labels:write';
  };
  memberships: {
    row: Membership;
    newRow: {
      id?: number | undefined;
      organizationId: number;
      user: string;
      role?: ('ADMIN' | 'MEMBER' | 'VIEWER') | undefined;
      email?: string | null | undefined;
    };
    filter: {
      id?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      organizationId?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      user?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      role?: { eq?: ('ADMIN' | 'MEMBER' | 'VIEWER'); in?: readonly ('ADMIN' | 'MEMBER' | 'VIEWER')[]; ne?: ('ADMIN' | 'MEMBER' | 'VIEWER') };
      email?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; isNull?: boolean; ne?: string };
      organization?: _Spaces['organizations']['filter'];
      and?: readonly _Spaces['memberships']['filter'][];
      or?: readonly _Spaces['memberships']['filter'][];
      not?: _Spaces['memberships']['filter'];
      search?: string;
    };
    order: 'id' | 'organizationId' | 'user' | 'role' | 'email';
    permission: 'memberships:read' | 'memberships:write';
  };
  organizations: {
    row: Organization;
    newRow: {
      id?: number | undefined;
      slug: string;
      name: string;
      isClosed?: boolean | undefined;
    };
    children: {
      bookingLabels: ['booking_labels', 'organizationId'];
      bookings: ['bookings', 'organizationId'];
      invitations: ['invitations', 'organizationId'];
      labels: ['labels', 'organizationId'];
      memberships: ['memberships', 'organizationId'];
      rooms: ['rooms', 'organizationId'];
    };
    filter: {
      id?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      slug?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      name?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      isClosed?: { eq?: boolean; ne?: boolean };
      bookingLabels?: _Spaces['booking_labels']['filter'];
      bookings?: _Spaces['bookings']['filter'];
      invitations?: _Spaces['invitations']['filter'];
      labels?: _Spaces['labels']['filter'];
      memberships?: _Spaces['memberships']['filter'];
      rooms?: _Spaces['rooms']['filter'];
      and?: readonly _Spaces['organizations']['filter'][];
      or?: readonly _Spaces['organizations']['filter'][];
      not?: _Spaces['organizations']['filter'];
      search?: string;
    };
    order: 'id' | 'slug' | 'name' | 'isClosed';
    permission: 'organizations:read' | 'organizations:write';
  };
  payments: {
    row: Payment;
    newRow: {
      id?: number | undefined;
      reference: string;
      bookingId?: number | null | undefined;
      cents: number;
      isRefundDue?: boolean | undefined;
    };
    filter: {
      id?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      reference?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      bookingId?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; isNull?: boolean; ne?: number };
      cents?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      isRefundDue?: { eq?: boolean; ne?: boolean };
      booking?: _Spaces['bookings']['filter'];
      and?: readonly _Spaces['payments']['filter'][];
      or?: readonly _Spaces['payments']['filter'][];
      not?: _Spaces['payments']['filter'];
      search?: string;
    };
    order: 'id' | 'reference' | 'bookingId' | 'cents' | 'isRefundDue';
    permission: 'payments:read' | 'payments:write' | 'payments:all';
  };
  rooms: {
    row: Room;
    newRow: {
      id?: number | undefined;
      organizationId: number;
      name: string;
      priceCents?: number | undefined;
    };
    children: {
      bookings: ['bookings', 'roomId', 'organizationId'];
    };
    filter: {
      id?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      organizationId?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      name?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      priceCents?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      organization?: _Spaces['organizations']['filter'];
      bookings?: _Spaces['bookings']['filter'];
      and?: readonly _Spaces['rooms']['filter'][];
      or?: readonly _Spaces['rooms']['filter'][];
      not?: _Spaces['rooms']['filter'];
      search?: string;
    };
    order: 'id' | 'organizationId' | 'name' | 'priceCents';
    permission: 'rooms:read' | 'rooms:write';
  };
}

declare module 'employee-gateway' {
  interface Spaces extends _Spaces {}
  interface CustomPermissions {
    'organizations:found': true;
  }
}
