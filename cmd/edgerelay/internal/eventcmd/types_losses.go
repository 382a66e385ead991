package eventcmd

import (
	"context"
	"net/http"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/sdk/client"
)

// put stores the type, after a warning about the references that it loses.
func (c *typePutCmd) put(ctx context.Context, s *cli.Session, f client.EventTypeFields) (*client.EventType, error) {
	if len(f.References) == 0 {
		return s.PutEventType(ctx, c.Name, f)
	}

	var stored *client.EventType
	err := cli.RepeatIfOvertaken(func() error {
		current, err := s.GetEventType(ctx, c.Name)
		if cli.HasStatus(err, http.StatusNotFound) {
			current = &client.EventType{}
		} else if err != nil {
			return err
		}

		var losses cli.Losses
		losses.AddList("references", current.References, f.References)
		if err := c.ConfirmLosses(ctx, s, losses); err != nil {
			return err
		}

		stored, err = s.PutEventType(client.IfMatch(ctx, current.ETag), c.Name, f)
		return err
	})
	return stored, err
}
