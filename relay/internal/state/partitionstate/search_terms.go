package partitionstate

import (
	"math"

	"github.com/omnisales/edgerelay/relay/internal/state"
)

// anyTerm is a condition of a search: a block must have an index row for one of the terms. Each term has the block in
// which it was last found. A search only goes down, so the term needs no seek until the search has passed that block.
type anyTerm map[indexTerm]uint64

const notSought = math.MaxUint64

// addTerms translates the conditions of the search into index terms.
func (c *searchCursor) addTerms() error {
	if c.Type != "" {
		c.terms = append(c.terms, anyTerm{{indexType, c.Tenant, c.Type}: notSought})
	}
	if c.Webhook != 0 {
		c.terms = append(c.terms, anyTerm{{indexWebhook, c.Webhook, ""}: notSought})
	}

	if c.AnyWebhook != nil {
		webhooks := anyTerm{}
		for _, webhook := range c.AnyWebhook {
			webhooks[indexTerm{indexWebhook, webhook, ""}] = notSought
		}
		c.terms = append(c.terms, webhooks)
	}

	if c.TypePrefix != "" {
		types, err := c.typesWithPrefix()
		if err != nil {
			return err
		}
		c.terms = append(c.terms, types)
	}

	if c.terms == nil {
		c.terms = append(c.terms, anyTerm{{indexTenant, c.Tenant, ""}: notSought})
	}
	return nil
}

// typesWithPrefix returns the types of stored events that start with TypePrefix. It needs one seek for each.
func (c *searchCursor) typesWithPrefix() (anyTerm, error) {
	const beforeName, afterName = 6, 9 // bytes in the key of a type's index row

	types := anyTerm{}
	lower := indexTerm{indexType, c.Tenant, c.TypePrefix}.key(0)
	upper := indexTerm{indexType, c.Tenant, c.TypePrefix + "\xff"}.key(0)
	for {
		key, _, err := state.FirstRow(c.r, lower, upper, true)
		if err != nil || key == nil {
			return types, err
		}

		term := indexTerm{indexType, c.Tenant, string(key[beforeName : len(key)-afterName])}
		types[term] = be64(key[len(key)-8:])
		upper = term.key(0)
	}
}

// lastBlockOf returns the highest block, up to a given one, that has a row for one of the terms.
func (c *searchCursor) lastBlockOf(terms anyTerm, most uint64) (block uint64, ok bool, err error) {
	for term, at := range terms {
		if at > most {
			at, ok, err = lastBlock(c.r, term.key(0), term.key(most+1), most)
			if err != nil {
				return 0, false, err
			}
			if !ok {
				delete(terms, term)
				continue
			}
			terms[term] = at
		}
		block = max(block, at)
	}
	return block, len(terms) > 0, nil
}
