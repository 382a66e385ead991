package main

import (
	"encoding/json"
	"io"

	"github.com/omnisales/edgerelay/plugins/javascript"
)

type pluginLicenseCmd struct{}

// Run prints the licences of the JavaScript engine. It needs no node.
func (c *pluginLicenseCmd) Run(s *cliContext) error {
	if s.json {
		return json.NewEncoder(s.out).Encode(map[string]string{"text": javascript.Notices})
	}
	_, err := io.WriteString(s.out, javascript.Notices)
	return err
}
