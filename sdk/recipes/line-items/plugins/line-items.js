export default function split({ headers, body: { id, data: order } }) {
  if (headers['x-webhook-test'] || !order?.items) return { events: [] };

  const orderId = order.order_id ?? order.id;
  if (orderId == null) throw new Error('the order has no order_id or id');

  // With these ids, an order that is sent twice makes its events only once.
  const events = order.items.map((item, index) => ({
    topic: 'ordered',
    id: `${id}-${index}`,
    ordering_key: String(orderId),
    data: { order_id: orderId, line: index + 1, item },
  }));
  return { events };
}
