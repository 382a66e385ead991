package clustercmd

import (
	"cmp"
	"context"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
)

// reach reports how far back the stored events reach. The forecast is among the problems of each node.
func (f *findings) reach(ctx context.Context, s *cli.Session) {
	r, err := s.GetRetention(ctx)
	if err != nil || len(r.Warnings) > 0 {
		return // other checks report a missing permission or partition
	}

	data := cli.LocalTime(cmp.Or(r.DataSince, r.Date))
	ids := cli.LocalTime(cmp.Or(r.IDsSince, r.Date))
	switch {
	case r.Shortened:
		f.add("history", "warning", "the data reaches back to %s, and duplicates are recognized back to %s: %s",
			data, ids, "events are deleted before their retention ends. To keep them longer, raise --retention-bytes")
	case !r.DataSince.IsZero():
		f.add("history", "ok", "the data reaches back to %s, and nothing within the retention was deleted for space",
			data)
	}
}
