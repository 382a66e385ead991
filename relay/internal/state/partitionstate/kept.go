package partitionstate

import (
	"bytes"
	"encoding/binary"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// A kept request belongs to the event relay.InboundFailed about it, whose ordering key is the id of its endpoint. So an
// endpoint's requests are in one partition, in the order of their arrival. The event stays until its request is
// released or erased, even beyond the retention.

// KeptOwner is an inbound endpoint.
type KeptOwner struct {
	Tenant   uint32
	Endpoint string // its id
}

// KeptCount sums up the kept requests of an endpoint in a partition.
type KeptCount struct {
	KeptOwner
	Requests, Bytes int
}

// KeptRequest is an encrypted request.
type KeptRequest struct {
	Sequence uint64 // of its event
	Sealed   []byte
}

func (o KeptOwner) key(table byte) []byte {
	return append(state.KeyByName(table, o.Tenant, o.Endpoint), 0)
}

func (o KeptOwner) keyOf(sequence uint64) []byte {
	return binary.BigEndian.AppendUint64(o.key(tableKept), sequence)
}

// KeptOwnerOf returns the endpoint of an event with a kept request.
func KeptOwnerOf(e *relay.Event) KeptOwner { return KeptOwner{e.Tenant, e.OrderingKey} }

func keyKept(e *relay.Event) []byte { return KeptOwnerOf(e).keyOf(e.Sequence) }

func mayHaveKept(e *relay.Event) bool { return e.Type == relay.InboundFailed && e.OrderingKey != "" }

func (a *applier) hasKept(e *relay.Event) bool {
	if !mayHaveKept(e) {
		return false
	}

	_, ok := a.get(keyKept(e))
	return ok
}

func (a *applier) keep(e *relay.Event, sealed []byte) {
	if len(sealed) > 0 {
		a.set(keyKept(e), sealed)
		a.countKept(KeptOwnerOf(e), 1, len(sealed))
	}
}

// dropKept deletes the request of an event, and reports whether it had one.
func (a *applier) dropKept(e *relay.Event) bool {
	sealed, ok := a.get(keyKept(e))
	if ok {
		a.countKept(KeptOwnerOf(e), -1, -len(sealed))
		a.delete(keyKept(e))
	}
	return ok
}

func (a *applier) countKept(owner KeptOwner, requests, size int) {
	count, err := LoadKeptCount(a, owner)
	a.setErr(err)

	if count.Requests+requests == 0 {
		a.delete(owner.key(tableKeptCount))
		return
	}
	a.set(owner.key(tableKeptCount), codec.AppendUints([]byte{0}, uint64(count.Requests+requests), uint64(count.Bytes+size)))
}

func decodeKeptCount(v []byte) (KeptCount, error) {
	d := codec.NewRow(v)
	count := KeptCount{Requests: d.Int(), Bytes: d.Int()}
	return count, d.End()
}

// LoadKeptCount returns the numbers of an endpoint's kept requests.
func LoadKeptCount(r state.Reader, owner KeptOwner) (KeptCount, error) {
	count, _, err := state.Load(r, owner.key(tableKeptCount), decodeKeptCount)
	return count, err
}

// maxKeptBytes limits the kept requests of one endpoint, because nothing deletes them when the disk fills up.
const maxKeptBytes = 1 << 30

var errKeepsTooMuch = relay.Conflict("the endpoint already keeps 1 GiB of requests")

// CheckRoomToKeep returns an error if an event's endpoint can't keep a further request of a size, which may be 0.
func CheckRoomToKeep(r state.Reader, e *relay.Event, size int) error {
	if size == 0 {
		return nil
	}

	count, err := LoadKeptCount(r, KeptOwnerOf(e))
	if err == nil && count.Bytes+size > maxKeptBytes {
		return errKeepsTooMuch
	}
	return err
}

// KeptCounts returns the endpoints of a tenant, or of AllTenants, that have kept requests.
func KeptCounts(r state.Reader, tenant uint32) (all []KeptCount, err error) {
	for key, count := range state.Rows(r, []byte{tableKeptCount}, []byte{tableKeptCount + 1}, false, decodeKeptCount, &err) {
		count.KeptOwner = KeptOwner{be32(key[1:]), string(key[5 : len(key)-1])}
		if tenant == AllTenants || tenant == count.Tenant {
			all = append(all, count)
		}
	}
	return all, err
}

// IsKept reports whether the request of an event is still kept.
func IsKept(r state.Reader, owner KeptOwner, sequence uint64) (bool, error) {
	return state.HasKeys(r, owner.keyOf(sequence), owner.keyOf(sequence+1))
}

// A page of kept requests ends when it reaches one of these limits.
const (
	keptPerPage   = 100
	keptPageBytes = 1 << 20
)

// KeptRequests returns a page of an endpoint's requests after a sequence, oldest first.
func KeptRequests(r state.Reader, owner KeptOwner, after uint64) (page []KeptRequest, err error) {
	size := 0
	for key, sealed := range state.Scan(r, owner.keyOf(after+1), owner.keyOf(1<<64-1), false, &err) {
		page = append(page, KeptRequest{be64(key[len(key)-8:]), bytes.Clone(sealed)})
		size += len(sealed)
		if len(page) == keptPerPage || size >= keptPageBytes {
			break
		}
	}
	return page, err
}

// ReleaseKept deletes kept requests that are no longer needed. Their events stay. An erasure could not find the
// requests afterwards, so they are purged from the disks as if they were erased.
type ReleaseKept struct {
	Stamp     int64
	Sequences []uint64 // ascending
}

// Encode writes the command.
func (r *ReleaseKept) Encode() []byte {
	return appendSequences(state.StampedCommand(kindReleaseKept, r.Stamp, 10+3*len(r.Sequences)), r.Sequences)
}

func readReleaseKept(d *codec.Reader) *ReleaseKept {
	return &ReleaseKept{Stamp: d.Sint(), Sequences: readSequences(d)}
}

// releasedPurge separates the rows of ReleaseKept in tablePurge from those of EraseEvents.
const releasedPurge = 1 << 63

func (a *applier) releaseKept(c *ReleaseKept) {
	a.advance(c.Stamp)

	var spans [][2][]byte
	var last uint64
	for _, sequence := range c.Sequences {
		e := a.header(sequence)
		if e != nil && a.dropKept(e) {
			spans = append(spans, [2][]byte{keyKept(e), nextKey(keyKept(e))})
			last = sequence
		}
	}

	// A request is released only once, so no other row ever gets this number.
	if len(spans) > 0 {
		a.set(state.KeyByNumber(tablePurge, releasedPurge|last), encodeSpans(spans))
	}
}
