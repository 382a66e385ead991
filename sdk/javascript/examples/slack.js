// Posts orders to Slack. The webhook's URL is an incoming webhook of Slack: https://hooks.slack.com/services/…

// Slack reads these three characters as links and mentions. It has no escapes for * _ ~ and `, so mrkdwn is false.
const plain = text => String(text).replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');

/** @type {Transform} */
export default function transform(event) {
  const order = event.data;
  const lines = [`${event.event} ${plain(order.order_id ?? '')}`.trimEnd()];
  for (const item of order.items ?? []) lines.push(`• ${plain(item.quantity ?? 1)} × ${plain(item.product_name)}`);
  if (order.total != null) lines.push(`Total: ${plain(order.total)} ${plain(order.currency ?? '')}`.trimEnd());
  if (order.customer_name) lines.push(`Customer: ${plain(order.customer_name)}`);
  return { text: lines.join('\n'), mrkdwn: false };
}
