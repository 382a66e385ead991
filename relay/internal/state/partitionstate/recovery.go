package partitionstate

import (
	"encoding/binary"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// Recovery says that a webhook has deliveries that failed in an outage of its receiver, and that an automatic replay
// job must send them again. Only the outcomes of releases before format 12 write it. Its row is deleted when the job
// begins in this partition.
type Recovery struct {
	Webhook     uint32
	First, Last int64 // unix ms: when the first and the last of them failed
}

func (r *Recovery) encode() []byte {
	return binary.AppendVarint(binary.AppendVarint([]byte{0}, r.First), r.Last)
}

func decodeRecovery(v []byte) (s Recovery, err error) {
	d := codec.NewRow(v)
	s.First, s.Last = d.Sint(), d.Sint()
	return s, d.End()
}

func keyRecovery(webhook uint32) []byte { return state.KeyByOrdinal(tableRecovery, webhook) }

// Recoveries returns the webhooks in this partition that need an automatic replay.
func Recoveries(r state.Reader) (all []Recovery, err error) {
	for k, s := range state.Rows(r, []byte{tableRecovery}, []byte{tableRecovery + 1}, false, decodeRecovery, &err) {
		s.Webhook = be32(k[1:])
		all = append(all, s)
	}
	return all, err
}

// expectRecovery records that a delivery has failed in an outage.
func (a *applier) expectRecovery(stamp int64, webhook uint32) {
	s, ok, err := state.Load(a, keyRecovery(webhook), decodeRecovery)
	if a.setErr(err); !ok {
		s.First = stamp
	}
	s.Last = stamp
	a.set(keyRecovery(webhook), s.encode())
}

// correctRecoveries corrects times that a clock ahead of the others has set.
func (a *applier) correctRecoveries(stamp int64) {
	all, err := Recoveries(a)
	a.setErr(err)
	for _, s := range all {
		s.First, s.Last = min(s.First, stamp), min(s.Last, stamp)
		a.set(keyRecovery(s.Webhook), s.encode())
	}
}
