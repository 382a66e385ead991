export default async function transform(event, ctx) {
  ctx.setHeader('Content-Type', 'application/x-amz-json-1.0');
  ctx.setHeader('X-Amz-Target', 'AmazonSQS.SendMessageBatch');

  // SQS limits the length and the characters of ids. Events with different keys may have the same id.
  const id = await hash(ctx.store, ctx.orderingKey, ctx.id);
  return {
    Id: id,
    MessageBody: escapeForSQS(JSON.stringify(event)),
    MessageAttributes: {
      event_id: { DataType: 'String', StringValue: ctx.id },
      event_type: { DataType: 'String', StringValue: ctx.event },
    },
  };
}

// JSON.stringify has escaped the other characters that SQS refuses. A regular expression would be much slower.
function escapeForSQS(json) {
  return json.replaceAll('\ufffe', '\\ufffe').replaceAll('\uffff', '\\uffff');
}

async function hash(...values) {
  const bytes = new TextEncoder().encode(JSON.stringify(values));
  return new Uint8Array(await crypto.subtle.digest('SHA-256', bytes)).toHex();
}
