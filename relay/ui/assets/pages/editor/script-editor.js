// The editor for scripts: CodeMirror, with the colours of the pages.
import {html, useEffect, useLayoutEffect, useRef} from '../../kit.js';
import {
  EditorState,
  EditorView,
  HighlightStyle,
  bracketMatching,
  closeBrackets,
  closeBracketsKeymap,
  defaultKeymap,
  history,
  historyKeymap,
  indentOnInput,
  indentWithTab,
  javascriptLanguage,
  keymap,
  lineNumbers,
  lintGutter,
  setDiagnostics,
  syntaxHighlighting,
  tags,
} from '../../lib/codemirror.js';

const theme = EditorView.theme({
  '&': {
    color: 'var(--text)',
    backgroundColor: 'var(--panel)',
    border: '1px solid var(--line)',
    borderRadius: '8px',
    overflow: 'hidden',
  },
  '&.cm-focused': {outline: '2px solid var(--accent)'},
  '.cm-scroller': {fontFamily: 'var(--mono)', lineHeight: '1.55', maxHeight: 'max(320px, 100vh - 320px)'},
  '.cm-content, .cm-gutter': {minHeight: '320px'},
  '.cm-content': {caretColor: 'var(--text)', padding: '10px 0'},
  '.cm-gutters': {color: 'var(--soft)', backgroundColor: 'var(--raised)', border: 'none'},
  '.cm-tooltip': {color: 'var(--text)', backgroundColor: 'var(--panel)', border: '1px solid var(--line)'},
  '&.cm-focused .cm-matchingBracket': {backgroundColor: 'var(--accent-soft)'},
  '&.cm-focused .cm-nonmatchingBracket': {backgroundColor: 'var(--bad-soft)'},
});

const colours = HighlightStyle.define([
  {tag: [tags.keyword, tags.operatorKeyword, tags.modifier], color: 'var(--accent)'},
  {tag: [tags.string, tags.special(tags.string), tags.regexp], color: 'var(--good)'},
  {tag: [tags.number, tags.bool, tags.null, tags.escape], color: 'var(--warn)'},
  {tag: tags.comment, color: 'var(--soft)'},
]);

// diagnosticOf marks the word at an error's place. The script may have changed since the error.
function diagnosticOf(doc, {line, column, message}) {
  const {from: start, to: end} = doc.line(Math.min(line, doc.lines));
  const from = Math.min(start + column - 1, end);
  const word = doc
    .toString()
    .slice(from, end)
    .match(/^[\w$]+|^./);
  return {from, to: from + (word ? word[0].length : 0), severity: /** @type {const} */ ('error'), message};
}

/**
 * ScriptEditor edits a script. Ctrl+Enter runs it. An error is marked at its place. selected, an error too, puts the
 * cursor there.
 *
 * The editor is in a shadow root, because that is where CodeMirror uses style sheets that the content security policy
 * allows.
 * @param {{label: string, value: string, onInput: (value: string) => void, onRun: () => void,
 *   error?: import('./script-error.js').ScriptError, selected?: import('./script-error.js').ScriptError}} props
 */
export function ScriptEditor({label, value, onInput, onRun, error, selected}) {
  const host = useRef(),
    view = useRef();
  const latest = useRef();
  latest.current = {value, onInput, onRun};
  useLayoutEffect(() => {
    const root = host.current.attachShadow({mode: 'open'});
    const run = () => {
      latest.current.onRun();
      return true;
    };
    const extensions = [
      ...[lineNumbers(), lintGutter(), history(), indentOnInput(), bracketMatching(), closeBrackets()],
      keymap.of([
        {key: 'Mod-Enter', run},
        ...closeBracketsKeymap,
        ...defaultKeymap,
        ...historyKeymap,
        indentWithTab,
      ]),
      ...[javascriptLanguage, syntaxHighlighting(colours), theme, EditorView.lineWrapping],
      EditorView.contentAttributes.of({'aria-label': label}),
      EditorView.updateListener.of(update => {
        const text = update.state.doc.toString();
        if (text !== latest.current.value) latest.current.onInput(text);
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
    view.current.dispatch(setDiagnostics(state, error ? [diagnosticOf(state.doc, error)] : []));
  }, [error?.message]);
  useEffect(() => {
    if (!selected) return;
    const {from} = diagnosticOf(view.current.state.doc, selected);
    view.current.dispatch({selection: {anchor: from}, scrollIntoView: true});
    view.current.focus();
  }, [selected]);
  return html`<div class="script" ref=${host}></div>`;
}
