// Sends events as CloudEvents 1.0, in the structured mode of HTTP. The configuration can name their source with a URI:
// {"source": "https://shop.example"}.

/** @type {Transform} */
export default function transform({ data }, ctx) {
  const cloudEvent = {
    specversion: '1.0',
    // Receivers recognize a duplicate by its source and id, so each tenant needs its own source.
    source: ctx.config.source || `/stores/${encodeURIComponent(ctx.store)}`,
    id: ctx.id,
    type: ctx.event,
    time: ctx.createdAt,
    datacontenttype: 'application/json',
    data,
  };
  return ctx.raw('application/cloudevents+json; charset=utf-8', JSON.stringify(cloudEvent));
}
