package plugincmd

import (
	"encoding/json"
	"io"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/plugins/javascript"
)

type pluginLicenseCmd struct{}

// Run prints the licences of the JavaScript engine. It needs no node.
func (c *pluginLicenseCmd) Run(s *cli.Session) error {
	if s.JSON {
		return json.NewEncoder(s.Out).Encode(map[string]string{"text": javascript.Notices})
	}
	_, err := io.WriteString(s.Out, javascript.Notices)
	return err
}
