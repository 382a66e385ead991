// Makes the calls of cmd/edgerelay/client_faults_e2e_test.go. Each line of input is a call, and gets a line of results.
import {createInterface} from 'node:readline';
import {BatchError, Client, EdgerelayError} from 'edgerelay';

function resultOf(value: string | Error) {
  if (typeof value === 'string') return {value};
  if (!(value instanceof EdgerelayError)) return {error: `unexpected ${value.stack}`};
  return {error: value.message, temporary: value.temporary, id: value.id};
}

async function* run(client: Client, call: string, args: string[]): AsyncGenerator<string | Error> {
  const events = args.map(mark => ({event: 'order.created', data: {mark}}));
  const publish = (event: (typeof events)[0]) => client.publish(event).then(receipt => receipt.id, error => error);
  switch (call) {
    case 'publish':
      for (const event of events) yield publish(event);
      return;
    case 'collected':
      return yield* events.map(publish);
    case 'batch':
      const results = await client.publishBatch(events).catch((error: BatchError) => error.results);
      return yield* results.map(result => (result instanceof Error ? result : result.id));
    case 'create':
      return yield (await client.createWebhook({name: args[0], url: args[1], events: ['refund.*']})).id;
    case 'delete':
      return yield client.deleteWebhook(args[0]).then(() => '');
    case 'download':
      return yield Buffer.from(await client.pullPlugin(args[0])).toString('hex');
    case 'list':
      for await (const type of client.listEventTypes()) yield type.name;
      return;
    case 'stream':
      for await (const message of client.stream({event: 'order.shipped', after: args[0]})) {
        const id = message.kind === 'event' ? message.event.id : '';
        yield id;
        if (id === 'last-streamed') return;
      }
  }
}

for await (const line of createInterface({input: process.stdin})) {
  const {call, server, retries, timeout_ms: timeoutMs, args} = JSON.parse(line);
  const client = new Client({server, retries, timeoutMs, collect: call === 'collected'});
  const results = [];
  try {
    for await (const value of run(client, call, args)) results.push(resultOf(value));
  } catch (error) {
    results.push(resultOf(error as Error));
  }
  console.log(JSON.stringify(results));
}
