export default function transform({ data: { body: order } }, ctx) {
  // Each change of the status sends the order again, so the ERP must replace it.
  ctx.setPath(`/${encodeURIComponent(order.id)}`);
  return order;
}
