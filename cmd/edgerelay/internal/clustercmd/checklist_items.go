package clustercmd

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/diagnosis"
	"github.com/omnisales/edgerelay/sdk/client"
)

// nodesWhere returns the names of the nodes that meet a condition, or "". Nodes that are down have their own finding.
func (in *installation) nodesWhere(condition func(client.Node) bool) string {
	var names []string
	for _, n := range in.cluster.Nodes {
		if n.Status != "unreachable" && condition(n) {
			names = append(names, n.ID)
		}
	}
	return strings.Join(names, ", ")
}

func isSet(n client.Node, flag string) bool {
	return n.Settings[flag] != "" && n.Settings[flag] != "not set"
}

func (in *installation) checkNodes() string {
	ready := 0
	for _, n := range in.cluster.Nodes {
		if n.Status == "ready" && !n.Leaving {
			ready++
		}
	}

	if ready < relay.DefaultReplicas {
		return fmt.Sprintf("with only %d of 3 nodes, one failure stops all events: start more nodes with --join", ready)
	}
	return ""
}

// checkHTTPS accepts a proxy only if doctor has come through it, because a setting alone encrypts nothing.
func (in *installation) checkHTTPS() string {
	plain := in.nodesWhere(func(n client.Node) bool {
		return !slices.ContainsFunc(n.Certificates, func(c client.Certificate) bool { return c.Name == "api" })
	})
	allPlain := plain == in.nodesWhere(func(client.Node) bool { return true })
	usesHTTP := slices.ContainsFunc(in.servers, func(url string) bool { return !hasScheme(url, "https") })
	behindProxy := allPlain && !usesHTTP

	if plain != "" && !behindProxy {
		return "keys and events reach " + plain + " unencrypted: set --tls-cert and --tls-key. " +
			"If a proxy serves HTTPS, run doctor with its URL as --server"
	}

	nodes := in.nodesWhere(func(n client.Node) bool { return !hasScheme(n.Settings["public-url"], "https") })
	if nodes != "" {
		return "links and sign-ins need the public address: set --public-url https://HOST on " + nodes
	}
	return ""
}

func (in *installation) checkSignIn() string {
	if nodes := in.nodesWhere(func(n client.Node) bool { return !isSet(n, "oidc-issuer") }); nodes != "" {
		return "people sign in with API keys: set --oidc-issuer and its related flags on " + nodes + ". " +
			"Without a provider, give each person a key and add --skip sign-in"
	}
	if !in.personSignedIn {
		return fmt.Sprintf("nobody has signed in at the provider in the last %d days: "+
			"open the admin UI and choose Continue with single sign-on", signInDays)
	}
	return ""
}

func (in *installation) checkAlerts() string {
	if len(in.untestedAlerts) > 0 {
		first := in.untestedAlerts[0]
		return "alerts to " + describeWebhooks(in.untestedAlerts) + " need a successful test: " +
			"run edgerelay webhooks test " + first.id + " --tenant " + first.tenant
	}

	if len(in.withoutAlerts) == 0 {
		return ""
	}
	return fmt.Sprintf("no separate, working webhook reports all outages in %s: "+
		"run edgerelay webhooks create --tenant %s --name Alerts --events '%s' --url URL",
		describeTenants(in.withoutAlerts), in.withoutAlerts[0], outageEvent)
}

func (in *installation) checkBackup() string {
	if at := in.cluster.LastBackupAt; at == nil || time.Since(*at) > diagnosis.MaxBackupAge {
		return fmt.Sprintf("there is no backup from the last %.0f hours: "+
			"run edgerelay cluster backup --dir DIR every day", diagnosis.MaxBackupAge.Hours())
	}
	return ""
}

// checkWarnings covers what doctor otherwise only warns of, such as paused deliveries or settings that differ.
func (in *installation) checkWarnings() string {
	var checks []string
	for _, f := range in.others {
		if f.Status == "warning" {
			checks = append(checks, f.Check)
		}
	}

	slices.Sort(checks)
	checks = slices.Compact(checks)
	if len(checks) > 0 {
		return "follow the advice above for " + checks[0] + andMore(len(checks))
	}
	return ""
}
