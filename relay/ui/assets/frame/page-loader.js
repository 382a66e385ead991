// @ts-check
// Pages that few visits begin with: their scripts are loaded when they are first opened.
import {html, useEffect, useState, useRetry, ApiError, hasDrafts} from '../kit.js';
import {ErrorNote} from '../components/parts.js';

/** @typedef {(props: object) => any} Component */

const minAge = 10e3; // ms; a page isn't loaded again sooner, or it might never stop

// loadComponent returns what a script exports under a name. Browsers never load a script again that failed once, so
// import() begins only after the node has sent it. Then it is in the browser's cache.
async function loadComponent(/** @type {string} */ file, /** @type {string} */ name) {
  const url = new URL('../' + file, import.meta.url).href;
  const response = await fetch(url).catch(() => undefined);
  if (response?.ok) return (await import(url))[name];
  // After an upgrade, the node has other scripts, which come with another page.
  if (response && performance.now() > minAge && !hasDrafts()) location.reload();
  const message = 'This page could not be loaded. The node may be restarting.';
  throw new ApiError(0, {code: 'unreachable', message});
}

/**
 * loadedPage returns a component that loads the page's component once and then shows it.
 * @param {string} file the script's path in the folder assets
 * @param {string} name of the component
 * @returns {Component}
 */
export function loadedPage(file, name) {
  /** @type {Component | undefined} */
  let Page;
  return props => {
    const [error, setError] = useState(),
      [, setLoaded] = useState(false);
    const load = async () => {
      try {
        Page ??= await loadComponent(file, name);
        setLoaded(true);
      } catch (error) {
        setError(error);
      }
    };
    useEffect(() => {
      if (!Page) load();
    }, []);
    useRetry(error, load);
    if (Page) return html`<${Page} ...${props}/>`;
    if (error) return html`<${ErrorNote} error=${error} retry=${load}/>`;
    return html`<p class="boot" role="status">Loading …</p>`;
  };
}
