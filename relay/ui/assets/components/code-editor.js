// The editor for scripts and JSON: CodeMirror, with the colours of the pages.
import {html, useEffect, useLayoutEffect, useRef} from '../kit.js';
import {
  EditorState,
  EditorView,
  HighlightStyle,
  acceptCompletion,
  autocompletion,
  bracketMatching,
  closeBrackets,
  closeBracketsKeymap,
  defaultKeymap,
  highlightSpecialChars,
  history,
  historyKeymap,
  indentOnInput,
  indentWithTab,
  javascriptLanguage,
  keymap,
  lineNumbers,
  lintGutter,
  localCompletionSource,
  setDiagnostics,
  syntaxHighlighting,
  tags,
} from '../lib/codemirror.js';

/** @typedef {{line: number, column: number, message: string}} Place lines and columns start at 1 */

const theme = EditorView.theme({
  '&': {color: 'var(--text)', backgroundColor: 'var(--panel)', height: '100%', borderRadius: 'inherit'},
  '&.cm-focused': {outline: '2px solid var(--accent)'},
  '.cm-scroller': {
    fontFamily: 'var(--mono)',
    lineHeight: '1.55',
    overflow: 'auto',
    borderRadius: 'inherit',
    maxHeight: 'var(--most, none)',
  },
  '.cm-content': {caretColor: 'var(--text)', padding: '10px 0'},
  '.cm-gutters': {color: 'var(--soft)', backgroundColor: 'var(--raised)', border: 'none'},
  '.cm-line:has(.cm-lintRange-error, .cm-lintPoint-error)': {backgroundColor: 'var(--bad-soft)'},
  '.cm-specialChar': {color: 'var(--warn)', backgroundColor: 'var(--warn-soft)'},
  '.cm-tooltip': {
    color: 'var(--text)',
    backgroundColor: 'var(--panel)',
    border: '1px solid var(--line)',
    borderRadius: '6px',
    boxShadow: 'var(--shadow)',
  },
  '.cm-tooltip.cm-tooltip-autocomplete > ul': {fontFamily: 'var(--mono)', maxWidth: 'min(520px, 90vw)'},
  '.cm-tooltip.cm-tooltip-autocomplete > ul > li': {padding: '3px 10px'},
  '.cm-tooltip.cm-tooltip-autocomplete > ul > li[aria-selected]': {
    color: 'var(--text)',
    backgroundColor: 'var(--accent-soft)',
  },
  '.cm-completionDetail': {color: 'var(--soft)', fontStyle: 'normal'},
  '.cm-completionMatchedText': {color: 'var(--accent)', textDecoration: 'none'},
  '&.cm-focused .cm-matchingBracket': {backgroundColor: 'var(--accent-soft)'},
  '&.cm-focused .cm-nonmatchingBracket': {backgroundColor: 'var(--bad-soft)'},
});

const colours = [
  {tag: [tags.keyword, tags.operatorKeyword, tags.modifier], color: 'var(--accent)'},
  {tag: [tags.string, tags.special(tags.string), tags.regexp], color: 'var(--good)'},
  {tag: [tags.number, tags.bool, tags.null, tags.escape], color: 'var(--warn)'},
  {tag: tags.comment, color: 'var(--soft)'},
];

const jsonLanguage = javascriptLanguage.configure({top: 'SingleExpression'});

// If the browser replaces a selection itself, it copies the colour into a style attribute, which the content security
// policy refuses.
const typeOverSelection = EditorView.domEventHandlers({
  beforeinput({inputType, data}, view) {
    const {from, to} = view.state.selection.main;
    if (inputType !== 'insertText' || !data || from === to || view.state.readOnly) return false;

    const insert = () => view.state.update(view.state.replaceSelection(data), {userEvent: 'input.type'});
    const handlers = view.state.facet(EditorView.inputHandler); // such as that which puts a selection in brackets
    if (!handlers.some(handle => handle(view, from, to, data, insert))) view.dispatch(insert());
    return true;
  },
});

const sharedExtensions = [
  lineNumbers(),
  highlightSpecialChars(),
  history(),
  indentOnInput(),
  bracketMatching(),
  closeBrackets(),
  typeOverSelection,
  keymap.of([...closeBracketsKeymap, ...defaultKeymap, ...historyKeymap]),
  syntaxHighlighting(HighlightStyle.define(colours)),
  theme,
  EditorView.lineWrapping,
];

// Only in a script does Tab stay in the editor.
const scriptExtensions = complete => [
  lintGutter(),
  autocompletion({override: [complete, localCompletionSource], icons: false}),
  keymap.of([{key: 'Tab', run: acceptCompletion}, indentWithTab]),
];

// diagnosticOf marks the word at an error's place. The script may have changed since the error.
function diagnosticOf(doc, {line, column, message}) {
  const {from: start, to: end} = doc.line(Math.max(1, Math.min(line, doc.lines)));
  const from = Math.min(start + column - 1, end);
  const word = doc.sliceString(from, end).match(/^[\w$]+|^./);
  return {from, to: from + (word ? word[0].length : 0), severity: /** @type {const} */ ('error'), message};
}

/**
 * CodeEditor edits a text, or shows it if it has no onInput. A script that is edited has complete, a completion source
 * of CodeMirror. An error is marked at its place. selected puts the cursor at a place.
 *
 * The editor is in a shadow root, because that is where CodeMirror uses style sheets that the content security policy
 * allows.
 * @param {{label: string, value: string, isJSON?: boolean, onInput?: (value: string) => void,
 *   complete?: (context: any) => any, error?: Place, selected?: Place}} props
 */
export function CodeEditor({label, value, isJSON, onInput, complete, error, selected}) {
  const host = useRef();
  const view = useRef();
  const latest = useRef();
  latest.current = {value, onInput, complete};

  useLayoutEffect(() => {
    const root = host.current.attachShadow({mode: 'open'});
    const extensions = [
      sharedExtensions,
      isJSON ? jsonLanguage : javascriptLanguage,
      complete ? scriptExtensions(context => latest.current.complete(context)) : [],
      EditorState.readOnly.of(!onInput),
      EditorView.contentAttributes.of({'aria-label': label, tabindex: '0'}),
      EditorView.updateListener.of(({docChanged, state}) => {
        const text = docChanged ? state.doc.toString() : latest.current.value;
        if (text !== latest.current.value) latest.current.onInput?.(text);
      }),
    ];
    view.current = new EditorView({root, parent: root, state: EditorState.create({doc: value, extensions})});
    return () => view.current.destroy();
  }, []);

  // A later effect could undo what was typed since the page was drawn.
  useLayoutEffect(() => {
    const {doc} = view.current.state;
    if (doc.toString() !== value) view.current.dispatch({changes: {from: 0, to: doc.length, insert: value}});
  }, [value]);

  useEffect(() => {
    const {state} = view.current;
    if (complete) view.current.dispatch(setDiagnostics(state, error ? [diagnosticOf(state.doc, error)] : []));
  }, [error?.message]);

  useEffect(() => {
    if (!selected) return;

    const {from} = diagnosticOf(view.current.state.doc, selected);
    view.current.dispatch({selection: {anchor: from}, scrollIntoView: true});
    view.current.focus();
  }, [selected]);

  return html`<div class="editor" ref=${host}></div>`;
}
