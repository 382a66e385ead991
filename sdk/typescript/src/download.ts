import {responseError, unexpected} from './answer.js';

/** Reads a response that has a plugin. */
export async function pluginOf(response: Response): Promise<Uint8Array> {
  const mediaType = response.headers.get('Content-Type') ?? '';
  const isMock = response.type === 'default'; // not from the network
  const isPlugin = /wasm|javascript|octet-stream|^$/.test(mediaType) || (isMock && mediaType.startsWith('text/plain'));
  if (!response.ok || !isPlugin) throw responseError(response, await response.text());
  const bytes = new Uint8Array(await response.arrayBuffer());
  if (bytes.length === 0) throw unexpected(response, 'the download is empty');
  const size = response.headers.get('Edgerelay-Size');
  if (size ? Number(size) !== bytes.length : !isMock && hasNoLength(response.headers)) {
    throw unexpected(response, 'the download may be incomplete');
  }
  return bytes;
}

/** Reports whether the fetch of Node.js takes the end of the connection for the end of the body. */
function hasNoLength(headers: Headers): boolean {
  return !headers.has('Content-Length') && (!headers.has('Transfer-Encoding') || headers.get('Connection') === 'close');
}
