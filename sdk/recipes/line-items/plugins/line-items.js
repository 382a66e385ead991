export default function split({ body: { id, data: order } }) {
  // With these ids, an order that is sent twice makes its events only once.
  const events = (order.items ?? []).map((item, index) => ({
    topic: 'ordered',
    id: `${id}-${index}`,
    ordering_key: String(order.order_id),
    data: { order_id: order.order_id, line: index + 1, item },
  }));
  return { events };
}
