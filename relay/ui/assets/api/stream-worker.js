// The SharedWorker that runs the hub of all tabs.
import {Hub} from './stream-hub.js';

const hub = new Hub();
/** @type {any} */ (self).onconnect = event => hub.connect(event.ports[0]);
