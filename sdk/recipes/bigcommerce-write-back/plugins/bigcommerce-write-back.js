export default function transform({ data: { body: answer, request } }, ctx) {
  const order = request.data.body;
  if (answer.number == null) throw new Error("the ERP's answer has no number");

  const number = String(answer.number);
  if (order.external_order_id === number) return ctx.drop('the order has this number already');

  // BigCommerce refuses external_id in a PUT.
  ctx.setPath(`/${encodeURIComponent(order.id)}`);
  return { external_order_id: number };
}
