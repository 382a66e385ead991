// Posts orders to Discord. The webhook's URL is a webhook of a channel: https://discord.com/api/webhooks/…

// After a backslash, Discord shows punctuation as it is, so a value can't add formatting, links or mentions.
const plain = text => String(text).replace(/\s+/g, ' ').replace(/[!-/:-@[-`{-~]/g, '\\$&');

// Discord refuses more than 2,000 characters. The cut must not leave half of an emoji.
const shorten = text => (text.length <= 2000 ? text : text.slice(0, 1999).replace(/[\ud800-\udbff]$/, '') + '…');

/** @type {Transform} */
export default function transform({ data: order }, ctx) {
  const lines = [`**${plain(ctx.event)}** ${plain(order.order_id ?? '')}`.trimEnd()];
  if (order.total != null) lines.push(`Total: ${plain(order.total)} ${plain(order.currency ?? '')}`.trimEnd());
  if (order.customer_name) lines.push(`Customer: ${plain(order.customer_name)}`);
  for (const item of order.items ?? []) {
    lines.push(`• ${plain(item.quantity ?? 1)} × ${plain(item.product_name ?? '')}`);
  }

  // Without wait, Discord reports success even if it doesn't save the message.
  ctx.setPath('?wait=true');
  return { content: shorten(lines.join('\n')), allowed_mentions: { parse: [] } };
}
