package routetest_test

import (
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

func TestVerifyReadsTheRowsAndFilesOfASingleNode(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{}}`)
		n.Must(t, 400, "POST", "/api/cluster/verify", `{"repair":true}`)

		var v client.Verification
		n.Must(t, 200, "POST", "/api/cluster/verify", "").Into(t, &v)
		for v.Status == "running" {
			n.Must(t, 200, "POST", "/api/cluster/verify", `{"resume":true}`).Into(t, &v)
		}
		if v.Status != "ok" || v.Groups[1].Bytes == 0 || v.Disks[0].Bytes == 0 {
			t.Errorf("%+v", v)
		}
	})
}
