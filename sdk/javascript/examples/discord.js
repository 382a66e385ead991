// Posts orders to Discord. The webhook's URL is a webhook of a channel: https://discord.com/api/v10/webhooks/…
// Add v10 to the URL that Discord shows, because a URL without a version gets a deprecated one.

// After a backslash, Discord shows punctuation as it is, so a value can't add formatting, links or mentions.
const plain = text => String(text).replace(/\s+/g, ' ').replace(/[!-/:-@[-`{-~]/g, '\\$&');

// Discord refuses more than 2,000 characters. The cut must not leave half of an emoji.
const shorten = text => (text.length <= 2000 ? text : text.slice(0, 1999).replace(/[\ud800-\udbff]$/, '') + '…');

/** @type {Transform} */
export default function transform({ data: order }, ctx) {
  // The alternatives are for orders from Shopify and WooCommerce.
  const { first_name, last_name } = order.billing_address ?? order.billing ?? order.customer ?? {};
  const customer = order.customer_name ?? ([first_name, last_name].filter(Boolean).join(' ') || null);
  const number = order.line_items && (order.name ?? order.number);
  const total = order.total ?? order.total_price;

  const lines = [`**${plain(ctx.event)}** ${plain(order.order_id ?? number ?? '')}`.trimEnd()];
  if (total != null) lines.push(`Total: ${plain(total)} ${plain(order.currency ?? '')}`.trimEnd());
  if (customer) lines.push(`Customer: ${plain(customer)}`);
  for (const item of order.items ?? order.line_items ?? []) {
    lines.push(`• ${plain(item.quantity ?? 1)} × ${plain(item.product_name ?? item.name ?? '')}`);
  }

  // Without wait, Discord reports success even if it doesn't save the message.
  ctx.setPath('?wait=true');
  return { content: shorten(lines.join('\n')), allowed_mentions: { parse: [] } };
}
