// What the admin UI uses of assets/lib/preact.js.
export function h(type: any, props: any, ...children: any[]): any;
export function render(vnode: any, parent: Element): void;
export function cloneElement(vnode: any, props: any, ...children: any[]): any;
export const options: {requestAnimationFrame?: (runEffects: () => void) => void};
