// @ts-check
// The offer to resend after a plugin's rollback. The browser stores it, and every page shows it until it is used or
// dismissed.
import {html, currentTenant, hasRole, plural, useEffect, useReducer} from '../../kit.js';
import {basePath} from '../../frame/base-path.js';
import {ResendAll} from './resend-all.js';

/**
 * @typedef {{name: string, version: number, start: string, end: string, ids: string[]}} Offer
 * version is the oldest undone one
 */

const lastAttemptsTake = 60e3; // ms; nodes may use the bad version a little longer

const itemName = () => `edgerelay.rollbacks ${basePath} ${currentTenant()}`;

/** @type {Offer[]} */
let unstored = []; // for browsers that forbid localStorage

/** @returns {Offer[]} */
function readOffers() {
  try {
    return JSON.parse(localStorage.getItem(itemName())) ?? unstored;
  } catch {
    return unstored;
  }
}

/** putOffer replaces the offer for a plugin. An offer without webhooks removes it. @param {Offer} offer */
function putOffer(offer) {
  const offers = [...readOffers().filter(({name}) => name !== offer.name), offer].filter(
    ({ids}) => ids.length > 0,
  );
  try {
    localStorage.setItem(itemName(), JSON.stringify(offers));
  } catch {
    unstored = offers;
  }
  dispatchEvent(new Event('storage')); // the browser tells only the other tabs
}

/**
 * offerResend adds an offer, or widens the one that an earlier rollback of the plugin has left.
 * @param {{name: string, version: number, created_at: string}} firstBad the oldest version that was undone
 * @param {{created_at: string, used_by: string[]}} restored the version that the rollback has made
 */
export function offerResend({name, version, created_at: start}, {created_at: rolledBackAt, used_by: ids}) {
  const end = new Date(Date.parse(rolledBackAt) + lastAttemptsTake).toISOString();
  const earlier = readOffers().find(offer => offer.name === name);
  const oldest = earlier?.version < version ? earlier : {name, version, start};
  putOffer({...oldest, end, ids: [...new Set([...ids, ...(earlier?.ids ?? [])])]});
}

export function RollbackOffers() {
  const [, redraw] = useReducer(n => n + 1, 0);
  useEffect(() => {
    addEventListener('storage', redraw);
    return () => removeEventListener('storage', redraw);
  }, []);
  if (!hasRole('resend')) return null;

  return readOffers().map(offer => {
    const {name, version, start, end, ids} = offer;
    const keep = remaining => putOffer({...offer, ids: remaining});
    return html`<section key=${name} class="note stack tight offer" aria-label=${'Rollback of ' + name}>
      <p>The plugin <b>${name}</b> was rolled back.
        ${` Resend the events that ${plural(ids.length, 'webhook')} didn’t get since ${name}@${version}.`}</p>
      <${ResendAll} ids=${ids} start=${start} end=${end} onSent=${keep}>
        <button type="button" onClick=${() => keep([])}>Dismiss</button></></section>`;
  });
}
