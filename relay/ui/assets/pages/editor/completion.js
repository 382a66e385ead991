// @ts-check
// Completes the fields after a dot. It follows the script's variables back to the arguments of its function, and runs
// no code.
import {javascriptLanguage} from '../../lib/codemirror.js';
import {visibleText} from '../../text/format.js';
import {Described} from './context.js';

/** @typedef {{name: string, from: number, to: number, [more: string]: any}} Node of the syntax tree */

const identifier = /^[A-Za-z_$][\w$]*$/;
const maxDetail = 40; // characters
const maxItems = 100; // of a list, whose fields are collected

const isRecord = value => value instanceof Object && Object.getPrototypeOf(value) === Object.prototype;
const fieldOf = (value, name) => (isRecord(value) && Object.hasOwn(value, name) ? value[name] : undefined);

// itemOf returns one item with the fields of all items of a list.
function itemOf(list) {
  if (!Array.isArray(list)) return undefined;

  const records = list.slice(0, maxItems).filter(isRecord);
  return records.length > 0 ? Object.fromEntries(records.toReversed().flatMap(Object.entries)) : list[0];
}

/** @type {(node: Node) => Node[]} */
function childrenOf(node) {
  const children = [];
  for (let child = node.firstChild; child; child = child.nextSibling) children.push(child);
  return children;
}

/** Variables has the values of a script's variables. Of those with one name, the last one before a position counts. */
class Variables {
  /** @param {any} tree @param {string} text @param {number} position @param {any[]} args */
  constructor(tree, text, position, args) {
    this.text = text;
    // The usual names are known in helper functions too.
    this.values = new Map(Object.entries({event: args[0], request: args[0], ctx: args[1]}));
    tree.iterate({to: position, enter: ({node}) => this.declare(node, args)});
  }

  /** @param {Node} node */
  textOf = node => this.text.slice(node.from, node.to);

  /** @type {(node: Node, args: any[]) => void} */
  declare(node, args) {
    if (node.name === 'ParamList') {
      const values = this.argumentsOf(node.parent, args);
      const isPattern = child => /^(VariableDefinition|ObjectPattern|ArrayPattern)$/.test(child.name);
      childrenOf(node)
        .filter(isPattern)
        .forEach((pattern, i) => values && this.bind(pattern, values[i]));
    } else if (node.name === 'Equals' && node.parent.name === 'VariableDeclaration') {
      this.bind(node.prevSibling, this.evaluate(node.nextSibling));
    } else if (node.name === 'of') {
      this.bind(node.prevSibling, itemOf(this.evaluate(node.nextSibling)));
    }
  }

  /** argumentsOf knows the default export, and callbacks of lists. @type {(func: Node, args: any[]) => any[]} */
  argumentsOf(func, args) {
    if (func.prevSibling?.name === 'default') return args;

    const method = func.parent?.name === 'ArgList' && func.parent.prevSibling;
    return method?.name === 'MemberExpression' ? [itemOf(this.evaluate(method.firstChild))] : undefined;
  }

  /** @type {(pattern: Node | null, value: any) => void} */
  bind(pattern, value) {
    if (pattern?.name === 'VariableDefinition') this.values.set(this.textOf(pattern), value);
    if (pattern?.name === 'ArrayPattern')
      for (const item of childrenOf(pattern)) this.bind(item, itemOf(value));
    if (pattern?.name !== 'ObjectPattern') return;

    for (const property of pattern.getChildren('PatternProperty')) {
      const [key, colon, target] = childrenOf(property);
      if (key?.name === 'Spread') this.bind(colon, value);
      else if (key) this.bind(colon?.name === ':' ? target : key, fieldOf(value, this.keyOf(key)));
    }
  }

  /** @param {Node} node */
  keyOf = node => (node.name === 'String' ? this.textOf(node).slice(1, -1) : this.textOf(node));

  /** @type {(node: Node | null) => any} */
  evaluate(node) {
    switch (node?.name) {
      case 'VariableName':
        return this.values.get(this.textOf(node));
      case 'ParenthesizedExpression':
        return this.evaluate(node.firstChild.nextSibling);
      case 'BinaryExpression': // such as data.items ?? []
        return node.getChild('LogicOp')
          ? (this.evaluate(node.firstChild) ?? this.evaluate(node.lastChild))
          : undefined;
      case 'MemberExpression': {
        const owner = this.evaluate(node.firstChild);
        const key = node.getChild('PropertyName') ?? node.getChild('String');
        return key ? fieldOf(owner, this.keyOf(key)) : itemOf(owner);
      }
    }
  }
}

function detailOf(value) {
  if (value instanceof Described) return value.detail;
  if (Array.isArray(value)) return `[${value.length}]`;
  if (isRecord(value)) return '{…}';

  const text = visibleText(JSON.stringify(value));
  return text.length > maxDetail ? text.slice(0, maxDetail) + '…' : text;
}

// inBrackets writes a name that can't follow a dot, such as that of a header.
const inBrackets = (name, dot) => (view, _, from, to) => {
  const start = dot.name === '.' ? dot.from : from;
  const insert = `[${JSON.stringify(name)}]`;
  view.dispatch({changes: {from: start, to, insert}, selection: {anchor: start + insert.length}});
};

/**
 * completeFields is a completion source of CodeMirror. args are the arguments of the script's function.
 * @type {(context: {state: any, pos: number}, args: any[]) => {from: number, options: any[], validFor: RegExp} | null}
 */
export function completeFields({state, pos}, args) {
  // The editor's own tree may be incomplete, because it stops parsing after 20 ms on a busy machine.
  const tree = javascriptLanguage.parser.parse(state.doc.toString());
  const last = tree.resolveInner(pos, -1);
  const dot = last.name === 'PropertyName' ? last.prevSibling : last;
  const isMember = ['.', '?.'].includes(dot?.name) && dot.parent.name === 'MemberExpression';
  if (!isMember) return null;

  const owner = new Variables(tree, state.doc.toString(), dot.from, args).evaluate(dot.prevSibling);
  if (!isRecord(owner)) return null;

  const options = Object.entries(owner).map(([name, value]) => ({
    label: visibleText(name),
    detail: detailOf(value),
    apply: identifier.test(name) ? undefined : inBrackets(name, dot),
  }));
  return {from: last === dot ? pos : last.from, options, validFor: /^[\w$]*$/};
}
