export default function transform(event, ctx) {
  // An import would deliver a test event like a real one.
  if (ctx.header('X-Webhook-Test')) ctx.setPath('/tests');

  if (ctx.orderingKey) event.ordering_key = ctx.orderingKey;
  if (ctx.customer) event.customer = ctx.customer;
  if (ctx.channels.length > 0) event.channels = ctx.channels;
}
