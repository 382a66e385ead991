// Text filters of lists.
import {html, useState, useEffect, useRef, useEventTypes} from '../kit.js';
import {EventTypeInput} from '../components/parts.js';

/**
 * TextFilter is an input that acts while somebody types, as soon as the text can match. Enter acts at once.
 * @param {{label: string, value?: string, onChange: (value: string) => void, canMatch?: (value: string) => boolean,
 *   Input?: any, [prop: string]: any}} props
 */
export function TextFilter({label, value = '', onChange, canMatch = () => true, Input = 'input', ...rest}) {
  const [text, setText] = useState(value);
  const sent = useRef(value),
    timer = useRef();
  useEffect(() => {
    if (value !== sent.current) setText(value); // changed elsewhere, such as by Clear filters
    sent.current = value;
  }, [value]);
  useEffect(() => () => clearTimeout(timer.current), []);
  const send = next => {
    clearTimeout(timer.current);
    if (next === sent.current) return;
    sent.current = next;
    onChange(next);
  };
  const onInput = e => {
    const next = e.target.value.trim();
    setText(e.target.value);
    clearTimeout(timer.current);
    if (!next || canMatch(next)) timer.current = setTimeout(() => send(next), 250);
  };
  return html`<${Input} aria-label=${label} ...${rest} value=${text} onInput=${onInput}
    onChange=${e => send(e.target.value.trim())}/>`;
}

/** useFilterInputs returns the props of TextFilter for fields whose text can match only when it is complete. */
export function useFilterInputs() {
  const [types = []] = useEventTypes();
  return {
    event: {Input: EventTypeInput, canMatch: text => types.some(t => t.name === text)},
    response_code: {inputmode: 'numeric', canMatch: text => /^\d{3}$/.test(text)},
  };
}
