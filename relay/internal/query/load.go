package query

import (
	"context"
	"maps"
	"slices"
)

// Key says in which partition a value is, and how it is found there.
type Key[K any] struct {
	Partition int
	Key       K
}

// Loader is a query that loads values which may be large, such as events with their data.
type Loader[K, V any] struct {
	query *Query[loadArgs[K], []V]
}

type loadArgs[K any] struct {
	Keys        map[int][]K // by partition
	BytesPerKey int
}

// loadBytes is about how much Load fetches ahead of its caller.
const loadBytes = 8 << 20

// DefineLoader is Define for a Loader. load returns a value and its approximate size.
func DefineLoader[K, V any](name string, load func(Source, K) (value V, bytes int, err error)) Loader[K, V] {
	return Loader[K, V]{Define(name, func(s Source, args loadArgs[K]) (values []V, _ error) {
		keys := args.Keys[s.Index()]
		room := args.BytesPerKey * len(keys)
		for _, key := range keys {
			value, bytes, err := load(s, key)
			if err != nil {
				return nil, err
			}

			values = append(values, value)
			room -= bytes
			if room < 0 {
				break
			}
		}
		return values, nil
	})}
}

// Load calls use with the position and the value of each key, in order, until it returns false or an error. The keys
// must come from an earlier query. The value is zero if its partition has been dropped since.
func (l Loader[K, V]) Load(ctx context.Context, c Cluster, keys []Key[K], use func(int, V) (bool, error)) error {
	loaded := map[int][]V{} // by partition: the values of its next keys
	for i, key := range keys {
		if len(loaded[key.Partition]) == 0 {
			if err := l.refill(ctx, c, keys[i:], loaded); err != nil {
				return err
			}
		}

		values := loaded[key.Partition]
		loaded[key.Partition] = values[1:]
		if more, err := use(i, values[0]); err != nil || !more {
			return err
		}
	}
	return nil
}

// refill loads at least one value of each partition that has keys, but no loaded values.
func (l Loader[K, V]) refill(ctx context.Context, c Cluster, keys []Key[K], loaded map[int][]V) error {
	args := loadArgs[K]{Keys: map[int][]K{}, BytesPerKey: loadBytes / len(keys)}
	for _, key := range keys {
		if len(loaded[key.Partition]) == 0 {
			args.Keys[key.Partition] = append(args.Keys[key.Partition], key.Key)
		}
	}

	results, err := l.query.In(ctx, c, args, Scope{Partitions: slices.Collect(maps.Keys(args.Keys))})
	if err != nil {
		return err
	}
	if len(results.Missing) > 0 {
		return ErrIncomplete
	}

	for _, part := range results.Parts {
		loaded[part.Partition] = part.Value
	}
	for partition, wanted := range args.Keys {
		if len(loaded[partition]) == 0 {
			loaded[partition] = make([]V, len(wanted))
		}
	}
	return nil
}
