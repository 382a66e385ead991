"""Makes the calls of cmd/edgerelay/client_faults_e2e_test.go. Each line of input is a call, and gets a line of results.

With the argument "async" it uses AsyncClient. Otherwise it uses Client, with a thread for each call.
"""

import asyncio
import json
import sys
from concurrent.futures import ThreadPoolExecutor

from edgerelay import AsyncClient, BatchError, Client, EdgerelayError

is_async = sys.argv[1:] == ["async"]


async def invoke(method, *args, **fields):
    return await (method(*args, **fields) if is_async else asyncio.to_thread(method, *args, **fields))


async def each(rows):
    if is_async:
        async for row in rows:
            yield row
    else:
        for row in rows:
            yield row


def result_of(value):
    if isinstance(value, EdgerelayError):
        return {"error": str(value), "temporary": value.temporary, "id": value.id}
    return {"value": value["id"] if isinstance(value, dict) else value}


async def run(client, call, args, results):
    async def publish(event):
        try:
            return await invoke(client.publish, **event)
        except EdgerelayError as error:
            return error

    events = [{"event": "order.created", "data": {"mark": mark}} for mark in args]
    match call:
        case "publish":
            results += [await publish(event) for event in events]
        case "collected":
            results += await asyncio.gather(*map(publish, events))
        case "batch":
            results += await invoke(client.publish_batch, events)
        case "create":
            results.append(await invoke(client.create_webhook, name=args[0], url=args[1], events=["refund.*"]))
        case "delete":
            results.append(await invoke(client.delete_webhook, args[0]))
        case "download":
            results.append((await invoke(client.pull_plugin, args[0])).hex())
        case "list":
            async for row in each(client.list_event_types()):
                results.append(row["name"])
        case "stream":
            async for message in each(client.stream(event="order.shipped", after=args[0])):
                results.append(message.event)
                if message.event["id"] == "last-streamed":
                    break


async def main():
    asyncio.get_running_loop().set_default_executor(ThreadPoolExecutor(8))
    for command in map(json.loads, sys.stdin):
        timeout = command["timeout_ms"] / 1000
        options = {"server": command["server"], "retries": command.get("retries"), "timeout": timeout}
        client = AsyncClient(**options) if is_async else Client(**options, collect=command["call"] == "collected")
        results = []
        try:
            await run(client, command["call"], command["args"], results)
        except BatchError as error:
            results += error.results
        except EdgerelayError as error:
            results.append(error)
        await invoke(client.aclose if is_async else client.close)
        print(json.dumps([result_of(value) for value in results]), flush=True)


asyncio.run(main())
