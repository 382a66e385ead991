// What the admin UI uses of assets/lib/codemirror.js.
type Extension = object;
type KeyBinding = {key?: string; run?: (view: EditorView) => boolean};
type Document = {length: number; lines: number; line(n: number): {from: number; to: number}; toString(): string};
type Range = {anchor: number; head?: number};
type Update = {docChanged: boolean; state: EditorState};
export type Diagnostic = {from: number; to: number; severity: 'error'; message: string};
export class EditorState {
  static create(config: {doc: string; extensions: Extension[]}): EditorState;
  static tabSize: {of(size: number): Extension};
  static readOnly: {of(isReadOnly: boolean): Extension};
  doc: Document;
}
export class EditorView {
  constructor(config: {state: EditorState; parent: Node; root?: ShadowRoot});
  static theme(styles: Record<string, Record<string, string>>): Extension;
  static contentAttributes: {of(attributes: Record<string, string>): Extension};
  static updateListener: {of(listener: (update: Update) => void): Extension};
  static lineWrapping: Extension;
  static inputHandler: object;
  static domEventHandlers(handlers: Record<string, (event: any, view: any) => boolean>): Extension;
  state: EditorState;
  dispatch(change: object): void;
  focus(): void;
  destroy(): void;
}
export const keymap: {of(bindings: readonly KeyBinding[]): Extension};
export function lineNumbers(): Extension;
export function history(): Extension;
export const defaultKeymap: readonly KeyBinding[];
export const historyKeymap: readonly KeyBinding[];
export const closeBracketsKeymap: readonly KeyBinding[];
export const indentWithTab: KeyBinding;
export function bracketMatching(): Extension;
export function closeBrackets(): Extension;
export function indentOnInput(): Extension;
export class HighlightStyle {
  static define(styles: {tag: object | object[]; [property: string]: any}[]): HighlightStyle;
}
export function syntaxHighlighting(style: HighlightStyle): Extension;
export const javascriptLanguage: {
  configure(options: {top: string}): Extension;
  parser: {parse(text: string): any};
};
export function highlightSpecialChars(): Extension;
export function autocompletion(config: {override: Function[]; icons: boolean}): Extension;
export function acceptCompletion(view: EditorView): boolean;
export function localCompletionSource(context: any): any;
export function lintGutter(): Extension;
export function setDiagnostics(state: EditorState, diagnostics: readonly Diagnostic[]): object;
export const tags: Record<string, any>;
