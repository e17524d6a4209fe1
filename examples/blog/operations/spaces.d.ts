// Generated from config.yaml by `employee-gateway start` or `types`. Do not edit.

export interface Account {
  readonly id: string;
  readonly email: string;
  readonly userId: number;
  readonly passwordHash: string;
}

export interface Article {
  readonly id: number;
  readonly authorId: number;
  readonly status: ('DRAFT' | 'PUBLISHED');
  readonly title: string;
  readonly body: string;
  readonly createdAt: string;
  readonly updatedAt: string;
}

export interface Comment {
  readonly id: number;
  readonly articleId: number;
  readonly authorId: number;
  readonly body: string;
  readonly createdAt: string;
}

export interface Favorite {
  readonly id: string;
  readonly articleId: number;
  readonly userId: number;
  readonly claps: number;
}

export interface Follow {
  readonly id: string;
  readonly followerId: number;
  readonly authorId: number;
}

export interface Picture {
  readonly id: string;
  readonly articleId: number;
  readonly format: ('jpeg' | 'png' | 'webp');
  readonly bytes: number;
}

export interface Tag {
  readonly id: string;
  readonly articleId: number;
  readonly name: string;
}

export interface User {
  readonly id: number;
  readonly username: string;
  readonly bio: string | null;
}

interface _Spaces {
  accounts: {
    row: Account;
    key: 'userId';
    newRow: {
      email: string;
      userId: number;
      passwordHash: string;
    };
    filter: {
      email?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      userId?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      passwordHash?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      id?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; ne?: string };
      user?: _Spaces['users']['filter'];
      and?: readonly _Spaces['accounts']['filter'][];
      or?: readonly _Spaces['accounts']['filter'][];
      not?: _Spaces['accounts']['filter'];
      search?: string;
    };
    order: 'id' | 'email' | 'userId' | 'passwordHash';
    permission: 'accounts:read' | 'accounts:write';
  };
  articles: {
    row: Article;
    newRow: {
      id?: number | undefined;
      authorId?: number | undefined;
      status?: ('DRAFT' | 'PUBLISHED') | undefined;
      title: string;
      body: string;
      createdAt?: string | undefined;
    };
    children: {
      comments: ['comments', 'articleId'];
      favorites: ['favorites', 'articleId'];
      pictures: ['pictures', 'articleId'];
      tags: ['tags', 'articleId'];
    };
    filter: {
      id?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      authorId?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      status?: { eq?: ('DRAFT' | 'PUBLISHED'); in?: readonly ('DRAFT' | 'PUBLISHED')[]; ne?: ('DRAFT' | 'PUBLISHED') };
      title?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      body?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      createdAt?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; ne?: string };
      updatedAt?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; ne?: string };
      author?: _Spaces['users']['filter'];
      comments?: _Spaces['comments']['filter'];
      favorites?: _Spaces['favorites']['filter'];
      pictures?: _Spaces['pictures']['filter'];
      tags?: _Spaces['tags']['filter'];
      and?: readonly _Spaces['articles']['filter'][];
      or?: readonly _Spaces['articles']['filter'][];
      not?: _Spaces['articles']['filter'];
      search?: string;
    };
    order: 'id' | 'authorId' | 'status' | 'title' | 'body' | 'createdAt' | 'updatedAt';
    permission: 'articles:read' | 'articles:write';
  };
  comments: {
    row: Comment;
    newRow: {
      id?: number | undefined;
      articleId: number;
      authorId?: number | undefined;
      body: string;
      createdAt?: string | undefined;
    };
    filter: {
      id?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      articleId?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      authorId?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      body?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      createdAt?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; ne?: string };
      article?: _Spaces['articles']['filter'];
      author?: _Spaces['users']['filter'];
      and?: readonly _Spaces['comments']['filter'][];
      or?: readonly _Spaces['comments']['filter'][];
      not?: _Spaces['comments']['filter'];
      search?: string;
    };
    order: 'id' | 'articleId' | 'authorId' | 'body' | 'createdAt';
    permission: 'comments:read' | 'comments:write';
  };
  favorites: {
    row: Favorite;
    key: 'articleId' | 'userId';
    newRow: {
      articleId: number;
      userId?: number | undefined;
      claps?: number | undefined;
    };
    filter: {
      articleId?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      userId?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      claps?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      id?: { eq?: string; in?: readonly string[]; ne?: string };
      article?: _Spaces['articles']['filter'];
      user?: _Spaces['users']['filter'];
      and?: readonly _Spaces['favorites']['filter'][];
      or?: readonly _Spaces['favorites']['filter'][];
      not?: _Spaces['favorites']['filter'];
    };
    order: 'id' | 'articleId' | 'userId' | 'claps';
    permission: 'favorites:read' | 'favorites:write';
  };
  follows: {
    row: Follow;
    key: 'followerId' | 'authorId';
    newRow: {
      followerId?: number | undefined;
      authorId: number;
    };
    filter: {
      followerId?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      authorId?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      id?: { eq?: string; in?: readonly string[]; ne?: string };
      follower?: _Spaces['users']['filter'];
      author?: _Spaces['users']['filter'];
      and?: readonly _Spaces['follows']['filter'][];
      or?: readonly _Spaces['follows']['filter'][];
      not?: _Spaces['follows']['filter'];
    };
    order: 'id' | 'followerId' | 'authorId';
    permission: 'follows:read' | 'follows:write';
  };
  pictures: {
    row: Picture;
    newRow: {
      id?: string | undefined;
      articleId: number;
      format: ('jpeg' | 'png' | 'webp');
      bytes: number;
    };
    filter: {
      id?: { eq?: string; in?: readonly string[]; ne?: string };
      articleId?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      format?: { eq?: ('jpeg' | 'png' | 'webp'); in?: readonly ('jpeg' | 'png' | 'webp')[]; ne?: ('jpeg' | 'png' | 'webp') };
      bytes?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      article?: _Spaces['articles']['filter'];
      and?: readonly _Spaces['pictures']['filter'][];
      or?: readonly _Spaces['pictures']['filter'][];
      not?: _Spaces['pictures']['filter'];
      search?: string;
    };
    order: 'id' | 'articleId' | 'format' | 'bytes';
    permission: 'pictures:read' | 'pictures:write';
  };
  tags: {
    row: Tag;
    key: 'articleId' | 'name';
    newRow: {
      articleId: number;
      name: string;
    };
    filter: {
      articleId?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      name?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      id?: { eq?: string; in?: readonly string[]; ne?: string };
      article?: _Spaces['articles']['filter'];
      and?: readonly _Spaces['tags']['filter'][];
      or?: readonly _Spaces['tags']['filter'][];
      not?: _Spaces['tags']['filter'];
      search?: string;
    };
    order: 'id' | 'articleId' | 'name';
    permission: 'tags:read' | 'tags:write';
  };
  users: {
    row: User;
    newRow: {
      id?: number | undefined;
      username: string;
      bio?: string | null | undefined;
    };
    children: {
      accounts: ['accounts', 'userId'];
      articles: ['articles', 'authorId'];
      comments: ['comments', 'authorId'];
      favorites: ['favorites', 'userId'];
      follows: ['follows', 'followerId'];
      followers: ['follows', 'authorId'];
    };
    filter: {
      id?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      username?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      bio?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; isNull?: boolean; ne?: string };
      accounts?: _Spaces['accounts']['filter'];
      articles?: _Spaces['articles']['filter'];
      comments?: _Spaces['comments']['filter'];
      favorites?: _Spaces['favorites']['filter'];
      follows?: _Spaces['follows']['filter'];
      followers?: _Spaces['follows']['filter'];
      and?: readonly _Spaces['users']['filter'][];
      or?: readonly _Spaces['users']['filter'][];
      not?: _Spaces['users']['filter'];
      search?: string;
    };
    order: 'id' | 'username' | 'bio';
    permission: 'users:read' | 'users:write';
  };
}

declare module 'employee-gateway' {
  interface Spaces extends _Spaces {}
}
