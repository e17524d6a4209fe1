// Generated from config.yaml by `employee-gateway start` or `types`. Do not edit.

export interface Customer {
  readonly id: string;
  readonly warehouse: number;
  readonly district: number;
  readonly customer: number;
  readonly firstName: string;
  readonly lastName: string;
  readonly street: string;
  readonly city: string;
  readonly state: string;
  readonly zip: string;
  readonly phone: string;
  readonly since: string;
  readonly credit: string;
  readonly creditLimit: string;
  readonly discount: string;
  readonly balance: string;
  readonly ytdPayment: string;
  readonly paymentCount: number;
  readonly deliveryCount: number;
  readonly data: string;
}

export interface District {
  readonly id: string;
  readonly warehouseId: number;
  readonly district: number;
  readonly name: string;
  readonly street: string;
  readonly city: string;
  readonly state: string;
  readonly zip: string;
  readonly tax: string;
  readonly ytd: string;
  readonly nextOrder: number;
}

export interface Item {
  readonly id: number;
  readonly name: string;
  readonly price: string;
  readonly data: string;
}

export interface OpenOrder {
  readonly id: string;
  readonly warehouse: number;
  readonly district: number;
  readonly number: number;
}

export interface OrderLine {
  readonly id: string;
  readonly warehouse: number;
  readonly district: number;
  readonly number: number;
  readonly line: number;
  readonly itemId: number;
  readonly supplier: number;
  readonly deliveredAt: string | null;
  readonly quantity: number;
  readonly amount: string;
  readonly info: string;
}

export interface Order {
  readonly id: string;
  readonly warehouse: number;
  readonly district: number;
  readonly number: number;
  readonly customer: number;
  readonly enteredAt: string;
  readonly carrier: number | null;
  readonly lineCount: number;
  readonly allLocal: number;
}

export interface Payment {
  readonly id: number;
  readonly customerWarehouse: number;
  readonly customerDistrict: number;
  readonly customer: number;
  readonly warehouse: number;
  readonly district: number;
  readonly paidAt: string;
  readonly amount: string;
  readonly data: string;
}

export interface Stock {
  readonly id: string;
  readonly warehouseId: number;
  readonly itemId: number;
  readonly quantity: number;
  readonly ytd: number;
  readonly orderCount: number;
  readonly remoteCount: number;
  readonly data: string;
  readonly dist1: string;
  readonly dist2: string;
  readonly dist3: string;
  readonly dist4: string;
  readonly dist5: string;
  readonly dist6: string;
  readonly dist7: string;
  readonly dist8: string;
  readonly dist9: string;
  readonly dist10: string;
}

export interface Warehouse {
  readonly id: number;
  readonly name: string;
  readonly street: string;
  readonly city: string;
  readonly state: string;
  readonly zip: string;
  readonly tax: string;
  readonly ytd: string;
}

interface _Spaces {
  customers: {
    row: Customer;
    key: 'warehouse' | 'district' | 'customer';
    decimal: 'creditLimit' | 'discount' | 'balance' | 'ytdPayment';
    newRow: {
      warehouse: number;
      district: number;
      customer: number;
      firstName: string;
      lastName: string;
      street: string;
      city: string;
      state: string;
      zip: string;
      phone: string;
      since: string;
      credit: string;
      creditLimit: string;
      discount: string;
      balance: string;
      ytdPayment: string;
      paymentCount: number;
      deliveryCount: number;
      data: string;
    };
    filter: {
      warehouse?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      district?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      customer?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      firstName?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      lastName?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      street?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      city?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      state?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      zip?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      phone?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      since?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; ne?: string };
      credit?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      creditLimit?: { eq?: (string | (object & { toFixed(): string })); in?: readonly (string | (object & { toFixed(): string }))[]; gt?: (string | (object & { toFixed(): string })); gte?: (string | (object & { toFixed(): string })); lt?: (string | (object & { toFixed(): string })); lte?: (string | (object & { toFixed(): string })); ne?: (string | (object & { toFixed(): string })) };
      discount?: { eq?: (string | (object & { toFixed(): string })); in?: readonly (string | (object & { toFixed(): string }))[]; gt?: (string | (object & { toFixed(): string })); gte?: (string | (object & { toFixed(): string })); lt?: (string | (object & { toFixed(): string })); lte?: (string | (object & { toFixed(): string })); ne?: (string | (object & { toFixed(): string })) };
      balance?: { eq?: (string | (object & { toFixed(): string })); in?: readonly (string | (object & { toFixed(): string }))[]; gt?: (string | (object & { toFixed(): string })); gte?: (string | (object & { toFixed(): string })); lt?: (string | (object & { toFixed(): string })); lte?: (string | (object & { toFixed(): string })); ne?: (string | (object & { toFixed(): string })) };
      ytdPayment?: { eq?: (string | (object & { toFixed(): string })); in?: readonly (string | (object & { toFixed(): string }))[]; gt?: (string | (object & { toFixed(): string })); gte?: (string | (object & { toFixed(): string })); lt?: (string | (object & { toFixed(): string })); lte?: (string | (object & { toFixed(): string })); ne?: (string | (object & { toFixed(): string })) };
      paymentCount?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      deliveryCount?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      data?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      id?: { eq?: string; in?: readonly string[]; ne?: string };
      and?: readonly _Spaces['customers']['filter'][];
      or?: readonly _Spaces['customers']['filter'][];
      not?: _Spaces['customers']['filter'];
      search?: string;
    };
    order: 'id' | 'warehouse' | 'district' | 'customer' | 'firstName' | 'lastName' | 'street' | 'city' | 'state' | 'zip' | 'phone' | 'since' | 'credit' | 'creditLimit' | 'discount' | 'balance' | 'ytdPayment' | 'paymentCount' | 'deliveryCount' | 'data';
    permission: 'customers:read' | 'customers:write';
  };
  districts: {
    row: District;
    key: 'warehouseId' | 'district';
    decimal: 'tax' | 'ytd';
    newRow: {
      warehouseId: number;
      district: number;
      name: string;
      street: string;
      city: string;
      state: string;
      zip: string;
      tax: string;
      ytd: string;
      nextOrder: number;
    };
    filter: {
      warehouseId?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      district?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      name?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      street?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      city?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      state?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      zip?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      tax?: { eq?: (string | (object & { toFixed(): string })); in?: readonly (string | (object & { toFixed(): string }))[]; gt?: (string | (object & { toFixed(): string })); gte?: (string | (object & { toFixed(): string })); lt?: (string | (object & { toFixed(): string })); lte?: (string | (object & { toFixed(): string })); ne?: (string | (object & { toFixed(): string })) };
      ytd?: { eq?: (string | (object & { toFixed(): string })); in?: readonly (string | (object & { toFixed(): string }))[]; gt?: (string | (object & { toFixed(): string })); gte?: (string | (object & { toFixed(): string })); lt?: (string | (object & { toFixed(): string })); lte?: (string | (object & { toFixed(): string })); ne?: (string | (object & { toFixed(): string })) };
      nextOrder?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      id?: { eq?: string; in?: readonly string[]; ne?: string };
      warehouse?: _Spaces['warehouses']['filter'];
      and?: readonly _Spaces['districts']['filter'][];
      or?: readonly _Spaces['districts']['filter'][];
      not?: _Spaces['districts']['filter'];
      search?: string;
    };
    order: 'id' | 'warehouseId' | 'district' | 'name' | 'street' | 'city' | 'state' | 'zip' | 'tax' | 'ytd' | 'nextOrder';
    permission: 'districts:read' | 'districts:write';
  };
  items: {
    row: Item;
    decimal: 'price';
    newRow: {
      id?: number | undefined;
      name: string;
      price: string;
      data: string;
    };
    children: {
      orderLines: ['order_lines', 'itemId'];
      stocks: ['stocks', 'itemId'];
    };
    filter: {
      id?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      name?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      price?: { eq?: (string | (object & { toFixed(): string })); in?: readonly (string | (object & { toFixed(): string }))[]; gt?: (string | (object & { toFixed(): string })); gte?: (string | (object & { toFixed(): string })); lt?: (string | (object & { toFixed(): string })); lte?: (string | (object & { toFixed(): string })); ne?: (string | (object & { toFixed(): string })) };
      data?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      orderLines?: _Spaces['order_lines']['filter'];
      stocks?: _Spaces['stocks']['filter'];
      and?: readonly _Spaces['items']['filter'][];
      or?: readonly _Spaces['items']['filter'][];
      not?: _Spaces['items']['filter'];
      search?: string;
    };
    order: 'id' | 'name' | 'price' | 'data';
    permission: 'items:read' | 'items:write';
  };
  open_orders: {
    row: OpenOrder;
    key: 'warehouse' | 'district' | 'number';
    newRow: {
      warehouse: number;
      district: number;
      number: number;
    };
    filter: {
      warehouse?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      district?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      number?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      id?: { eq?: string; in?: readonly string[]; ne?: string };
      and?: readonly _Spaces['open_orders']['filter'][];
      or?: readonly _Spaces['open_orders']['filter'][];
      not?: _Spaces['open_orders']['filter'];
    };
    order: 'id' | 'warehouse' | 'district' | 'number';
    permission: 'open_orders:read' | 'open_orders:write';
  };
  order_lines: {
    row: OrderLine;
    key: 'warehouse' | 'district' | 'number' | 'line';
    decimal: 'amount';
    newRow: {
      warehouse: number;
      district: number;
      number: number;
      line: number;
      itemId: number;
      supplier: number;
      deliveredAt?: string | null | undefined;
      quantity: number;
      amount: string;
      info: string;
    };
    filter: {
      warehouse?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      district?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      number?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      line?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      itemId?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      supplier?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      deliveredAt?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; isNull?: boolean; ne?: string };
      quantity?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      amount?: { eq?: (string | (object & { toFixed(): string })); in?: readonly (string | (object & { toFixed(): string }))[]; gt?: (string | (object & { toFixed(): string })); gte?: (string | (object & { toFixed(): string })); lt?: (string | (object & { toFixed(): string })); lte?: (string | (object & { toFixed(): string })); ne?: (string | (object & { toFixed(): string })) };
      info?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      id?: { eq?: string; in?: readonly string[]; ne?: string };
      item?: _Spaces['items']['filter'];
      and?: readonly _Spaces['order_lines']['filter'][];
      or?: readonly _Spaces['order_lines']['filter'][];
      not?: _Spaces['order_lines']['filter'];
      search?: string;
    };
    order: 'id' | 'warehouse' | 'district' | 'number' | 'line' | 'itemId' | 'supplier' | 'deliveredAt' | 'quantity' | 'amount' | 'info';
    permission: 'order_lines:read' | 'order_lines:write';
  };
  orders: {
    row: Order;
    key: 'warehouse' | 'district' | 'number';
    newRow: {
      warehouse: number;
      district: number;
      number: number;
      customer: number;
      enteredAt: string;
      carrier?: number | null | undefined;
      lineCount: number;
      allLocal: number;
    };
    filter: {
      warehouse?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      district?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      number?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      customer?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      enteredAt?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; ne?: string };
      carrier?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; isNull?: boolean; ne?: number };
      lineCount?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      allLocal?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      id?: { eq?: string; in?: readonly string[]; ne?: string };
      and?: readonly _Spaces['orders']['filter'][];
      or?: readonly _Spaces['orders']['filter'][];
      not?: _Spaces['orders']['filter'];
    };
    order: 'id' | 'warehouse' | 'district' | 'number' | 'customer' | 'enteredAt' | 'carrier' | 'lineCount' | 'allLocal';
    permission: 'orders:read' | 'orders:write';
  };
  payments: {
    row: Payment;
    decimal: 'amount';
    newRow: {
      id?: number | undefined;
      customerWarehouse: number;
      customerDistrict: number;
      customer: number;
      warehouse: number;
      district: number;
      paidAt: string;
      amount: string;
      data: string;
    };
    filter: {
      id?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      customerWarehouse?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      customerDistrict?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      customer?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      warehouse?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      district?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      paidAt?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; ne?: string };
      amount?: { eq?: (string | (object & { toFixed(): string })); in?: readonly (string | (object & { toFixed(): string }))[]; gt?: (string | (object & { toFixed(): string })); gte?: (string | (object & { toFixed(): string })); lt?: (string | (object & { toFixed(): string })); lte?: (string | (object & { toFixed(): string })); ne?: (string | (object & { toFixed(): string })) };
      data?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      and?: readonly _Spaces['payments']['filter'][];
      or?: readonly _Spaces['payments']['filter'][];
      not?: _Spaces['payments']['filter'];
      search?: string;
    };
    order: 'id' | 'customerWarehouse' | 'customerDistrict' | 'customer' | 'warehouse' | 'district' | 'paidAt' | 'amount' | 'data';
    permission: 'payments:read' | 'payments:write';
  };
  stocks: {
    row: Stock;
    key: 'warehouseId' | 'itemId';
    newRow: {
      warehouseId: number;
      itemId: number;
      quantity: number;
      ytd: number;
      orderCount: number;
      remoteCount: number;
      data: string;
      dist1: string;
      dist2: string;
      dist3: string;
      dist4: string;
      dist5: string;
      dist6: string;
      dist7: string;
      dist8: string;
      dist9: string;
      dist10: string;
    };
    filter: {
      warehouseId?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      itemId?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      quantity?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      ytd?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      orderCount?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      remoteCount?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      data?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      dist1?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      dist2?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      dist3?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      dist4?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      dist5?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      dist6?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      dist7?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      dist8?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      dist9?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      dist10?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      id?: { eq?: string; in?: readonly string[]; ne?: string };
      warehouse?: _Spaces['warehouses']['filter'];
      item?: _Spaces['items']['filter'];
      and?: readonly _Spaces['stocks']['filter'][];
      or?: readonly _Spaces['stocks']['filter'][];
      not?: _Spaces['stocks']['filter'];
      search?: string;
    };
    order: 'id' | 'warehouseId' | 'itemId' | 'quantity' | 'ytd' | 'orderCount' | 'remoteCount' | 'data' | 'dist1' | 'dist2' | 'dist3' | 'dist4' | 'dist5' | 'dist6' | 'dist7' | 'dist8' | 'dist9' | 'dist10';
    permission: 'stocks:read' | 'stocks:write';
  };
  warehouses: {
    row: Warehouse;
    decimal: 'tax' | 'ytd';
    newRow: {
      id?: number | undefined;
      name: string;
      street: string;
      city: string;
      state: string;
      zip: string;
      tax: string;
      ytd: string;
    };
    children: {
      districts: ['districts', 'warehouseId'];
      stocks: ['stocks', 'warehouseId'];
    };
    filter: {
      id?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      name?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      street?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      city?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      state?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      zip?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      tax?: { eq?: (string | (object & { toFixed(): string })); in?: readonly (string | (object & { toFixed(): string }))[]; gt?: (string | (object & { toFixed(): string })); gte?: (string | (object & { toFixed(): string })); lt?: (string | (object & { toFixed(): string })); lte?: (string | (object & { toFixed(): string })); ne?: (string | (object & { toFixed(): string })) };
      ytd?: { eq?: (string | (object & { toFixed(): string })); in?: readonly (string | (object & { toFixed(): string }))[]; gt?: (string | (object & { toFixed(): string })); gte?: (string | (object & { toFixed(): string })); lt?: (string | (object & { toFixed(): string })); lte?: (string | (object & { toFixed(): string })); ne?: (string | (object & { toFixed(): string })) };
      districts?: _Spaces['districts']['filter'];
      stocks?: _Spaces['stocks']['filter'];
      and?: readonly _Spaces['warehouses']['filter'][];
      or?: readonly _Spaces['warehouses']['filter'][];
      not?: _Spaces['warehouses']['filter'];
      search?: string;
    };
    order: 'id' | 'name' | 'street' | 'city' | 'state' | 'zip' | 'tax' | 'ytd';
    permission: 'warehouses:read' | 'warehouses:write';
  };
}

declare module 'employee-gateway' {
  interface Spaces extends _Spaces {}
}
