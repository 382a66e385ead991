// Sends orders as an HTML form would. Change the fields to those that your receiver expects.

/** @type {Transform} */
export default function transform({ data: order }, ctx) {
  const form = new URLSearchParams();
  // A missing value has no field. URLSearchParams would send it as the text "undefined" or "null".
  const add = (name, value) => value == null || form.append(name, value);

  add('event', ctx.event);
  add('order', order.order_id);
  add('name', order.customer_name);
  add('total', order.total);
  for (const [i, item] of (order.items ?? []).entries()) {
    add(`items[${i}][product]`, item.product_id);
    add(`items[${i}][quantity]`, item.quantity);
  }
  return ctx.raw('application/x-www-form-urlencoded', form);
}
