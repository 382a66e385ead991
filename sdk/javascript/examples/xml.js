// Sends orders as XML, for example to an ERP system. Change the elements to those that your receiver expects.

// XML 1.0 can't hold most control characters, even as references, so they become U+FFFD.
const forbidden = /[^\t\n\r\x20-\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]/gu;
const named = { '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;' };

// The result is safe in elements and in attributes. Parsers keep tabs and line breaks only if they are references.
const escaped = value =>
  String(value).replace(forbidden, '\ufffd').replace(/[&<>"'\t\n\r]/g, c => named[c] ?? `&#${c.charCodeAt(0)};`);

// A missing value has no element.
const element = (name, value) => (value == null ? '' : `<${name}>${escaped(value)}</${name}>`);

/** @type {Transform} */
export default function transform({ data: order }, ctx) {
  const item = ({ product_id, quantity, price }) =>
    `<Item>${element('Product', product_id)}${element('Quantity', quantity)}${element('Price', price)}</Item>`;
  const xml = [
    '<?xml version="1.0" encoding="UTF-8"?>',
    `<Order event="${escaped(ctx.event)}">`,
    element('Id', order.order_id),
    element('Customer', order.customer_name),
    element('Total', order.total),
    element('Currency', order.currency),
    ...(order.items ?? []).map(item),
    '</Order>',
  ];
  return ctx.raw('application/xml; charset=utf-8', xml.join(''));
}
