// An input for milliseconds, which shows them as an amount and a unit.
import {html, useState} from '../../kit.js';
import {Select} from '../../components/parts.js';

const units = {hours: 3_600_000, minutes: 60_000, seconds: 1000, ms: 1};
const options = Object.keys(units).map(unit => [unit, unit]);

function inLargestUnit(ms) {
  const unit = +ms ? Object.keys(units).find(name => ms % units[name] === 0) : 'seconds';
  return {amount: ms === '' ? '' : ms / units[unit], unit};
}

const millisecondsOf = ({amount, unit}) => (amount === '' ? '' : Math.round(amount * units[unit]));

/** DurationInput has the value '' while it is empty. The unit stays as it is while somebody types. */
export function DurationInput({value, label, onChange, ...rest}) {
  const [entered, setEntered] = useState();
  const shown = entered && millisecondsOf(entered) === value ? entered : inLargestUnit(value);
  const change = part => {
    setEntered({...shown, ...part});
    onChange(millisecondsOf({...shown, ...part}));
  };

  return html`<div class="amount">
    <input type="number" min="0" step="any" value=${shown.amount} ...${rest}
      onInput=${e => change({amount: e.target.value})}/>
    <${Select} aria-label=${label + ': unit'} value=${shown.unit} options=${options}
      onChange=${unit => change({unit})}/></div>`;
}
