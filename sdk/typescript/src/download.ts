import {responseError, unexpected} from './answer.js';
import type {Plugin} from './routes.js';

/** Reads a response that has a plugin. If only the plugin's size can show that it is whole, it calls `describe`. */
export async function pluginOf(response: Response, describe: () => Promise<Plugin>): Promise<Uint8Array> {
  const mediaType = response.headers.get('Content-Type') ?? '';
  const isMock = response.type === 'default'; // not from the network
  const isPlugin = /wasm|javascript|octet-stream|^$/.test(mediaType) || (isMock && mediaType.startsWith('text/plain'));
  if (!response.ok || !isPlugin) throw responseError(response, await response.text());
  const bytes = new Uint8Array(await response.arrayBuffer());
  if (bytes.length === 0) throw unexpected(response, 'the download is empty');
  if (!isMock && hidesEarlyEnd(response.headers)) {
    const {size, language} = await describe();
    if (size !== (language ? moduleSize(bytes.length) : bytes.length)) {
      throw unexpected(response, 'the download does not have the size of the plugin');
    }
  }
  return bytes;
}

/** Reports whether the fetch of Node.js would take a part of a body for the whole. */
function hidesEarlyEnd(headers: Headers): boolean {
  if ((headers.get('Content-Encoding') ?? 'identity') !== 'identity') return true;
  if (headers.has('Content-Length')) return false;
  return !headers.has('Transfer-Encoding') || headers.get('Connection') === 'close';
}

/** Returns the size that the API reports for a script. It is that of the module in which a node stores the script. */
function moduleSize(scriptSize: number): number {
  const section = (name: string, content: number) => {
    const size = 1 + name.length + content;
    return 1 + Math.ceil(size.toString(2).length / 7) + size; // its id, and its size in LEB128
  };
  return 8 + section('edgerelay.engine', 32) + section('edgerelay.script', scriptSize);
}
