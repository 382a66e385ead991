// A form for something that others may change at the same time.
import {html, useState, apiRequest, etagOf} from '../kit.js';
import {useForm} from './use-form.js';
import {merge} from './merge.js';
import {ConflictDialog} from './conflict-dialog.js';

/**
 * A Source has the values and the ETag that a page shows, and loads the current ones. Something new has no load.
 * @typedef {{values: any, etag?: string, load?: () => Promise<Source>}} Source
 */

/** sourceOf returns the Source of an API resource. @type {(path: string, data: any, formOf: Function) => Source} */
export const sourceOf = (path, data, formOf) => ({
  values: formOf(data),
  etag: etagOf(data),
  load: async () => sourceOf(path, (await apiRequest('GET', path)).data, formOf),
});

const maxTries = 5;

/**
 * useEditForm is useForm, but first merges the input with what is stored now. If both have changed a field, the user
 * chooses in conflictDialog, which the page must draw. save must pass its options to apiRequest. check runs before
 * the merge, and nothing is asked or saved if it returns false.
 * @param {Source} source
 * @param {(values: any, stored: any, options: {ifMatch?: string}) => any} save
 * @param {{draft?: string, check?: () => Promise<boolean>}} [options]
 */
export function useEditForm(source, save, {draft, check} = {}) {
  const [question, setQuestion] = useState();

  const mergeOrAsk = async (base, mine, theirs) => {
    const conflicts = [];
    const merged = merge(base, mine, theirs, conflict => conflicts.push(conflict));
    if (conflicts.length === 0) return merged;

    const choices = await new Promise(answer => setQuestion({conflicts, answer}));
    setQuestion();
    if (!choices) throw {message: 'Nothing was saved. Your changes are still in the form.'};
    return merge(base, mine, theirs, conflict => conflict[choices[conflict.field]]);
  };

  // The ETag is one of the form's values, so that a draft keeps the one that it began with.
  const submit = async ({etag, ...values}, {etag: _, ...base}) => {
    if (check && !(await check())) return;
    if (!source.load) return save(values, base, {});

    for (let tries = 1; ; tries++) {
      const stored = await source.load();
      if (!etag || etag !== stored.etag) {
        values = await mergeOrAsk(base, values, stored.values);
        base = stored.values;
        etag = stored.etag;
      }

      try {
        return await save(values, base, {ifMatch: etag});
      } catch (error) {
        if (error.status !== 412 || tries === maxTries) throw error;
      }
    }
  };

  const form = useForm({...source.values, etag: source.etag}, submit, {draft});
  return {...form, conflictDialog: question && html`<${ConflictDialog} ...${question}/>`};
}
