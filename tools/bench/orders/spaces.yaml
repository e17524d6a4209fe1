# The nine tables of TPC-C. spaces.ts derives the tables of PostgreSQL from this file.
warehouses:
  fields:
    - { name: id, type: unsigned }
    - { name: name, type: string }
    - { name: street, type: string }
    - { name: city, type: string }
    - { name: state, type: string }
    - { name: zip, type: string }
    - { name: tax, type: decimal, scale: 4 }
    - { name: ytd, type: decimal, scale: 2 }
districts:
  key: [warehouse_id, district]
  fields:
    - { name: warehouse_id, type: unsigned, references: warehouses }
    - { name: district, type: unsigned }
    - { name: name, type: string }
    - { name: street, type: string }
    - { name: city, type: string }
    - { name: state, type: string }
    - { name: zip, type: string }
    - { name: tax, type: decimal, scale: 4 }
    - { name: ytd, type: decimal, scale: 2 }
    - { name: next_order, type: unsigned }
customers:
  key: [warehouse, district, customer]
  indexes: [[warehouse, district, last_name, first_name]]
  fields:
    - { name: warehouse, type: unsigned }
    - { name: district, type: unsigned }
    - { name: customer, type: unsigned }
    - { name: first_name, type: string }
    - { name: last_name, type: string }
    - { name: street, type: string }
    - { name: city, type: string }
    - { name: state, type: string }
    - { name: zip, type: string }
    - { name: phone, type: string }
    - { name: since, type: datetime }
    - { name: credit, type: string }
    - { name: credit_limit, type: decimal, scale: 2 }
    - { name: discount, type: decimal, scale: 4 }
    - { name: balance, type: decimal, scale: 2 }
    - { name: ytd_payment, type: decimal, scale: 2 }
    - { name: payment_count, type: unsigned }
    - { name: delivery_count, type: unsigned }
    - { name: data, type: text }
payments:
  fields:
    - { name: id, type: unsigned }
    - { name: customer_warehouse, type: unsigned }
    - { name: customer_district, type: unsigned }
    - { name: customer, type: unsigned }
    - { name: warehouse, type: unsigned }
    - { name: district, type: unsigned }
    - { name: paid_at, type: datetime }
    - { name: amount, type: decimal, scale: 2 }
    - { name: data, type: string }
items:
  fields:
    - { name: id, type: unsigned }
    - { name: name, type: string }
    - { name: price, type: decimal, scale: 2 }
    - { name: data, type: string }
stocks:
  key: [warehouse_id, item_id]
  fields:
    - { name: warehouse_id, type: unsigned, references: warehouses }
    - { name: item_id, type: unsigned, references: items }
    - { name: quantity, type: unsigned }
    - { name: ytd, type: unsigned }
    - { name: order_count, type: unsigned }
    - { name: remote_count, type: unsigned }
    - { name: data, type: string }
    - { name: dist1, type: string }
    - { name: dist2, type: string }
    - { name: dist3, type: string }
    - { name: dist4, type: string }
    - { name: dist5, type: string }
    - { name: dist6, type: string }
    - { name: dist7, type: string }
    - { name: dist8, type: string }
    - { name: dist9, type: string }
    - { name: dist10, type: string }
orders:
  key: [warehouse, district, number]
  indexes: [[warehouse, district, customer, number]]
  fields:
    - { name: warehouse, type: unsigned }
    - { name: district, type: unsigned }
    - { name: number, type: unsigned }
    - { name: customer, type: unsigned }
    - { name: entered_at, type: datetime }
    - { name: carrier, type: unsigned, is_nullable: true }
    - { name: line_count, type: unsigned }
    - { name: all_local, type: unsigned }
open_orders:
  key: [warehouse, district, number]
  fields:
    - { name: warehouse, type: unsigned }
    - { name: district, type: unsigned }
    - { name: number, type: unsigned }
order_lines:
  key: [warehouse, district, number, line]
  fields:
    - { name: warehouse, type: unsigned }
    - { name: district, type: unsigned }
    - { name: number, type: unsigned }
    - { name: line, type: unsigned }
    - { name: item_id, type: unsigned, references: items }
    - { name: supplier, type: unsigned }
    - { name: delivered_at, type: datetime, is_nullable: true }
    - { name: quantity, type: unsigned }
    - { name: amount, type: decimal, scale: 2 }
    - { name: info, type: string }
