package server

import (
	"context"
	"math"
	"os"
	"reflect"
	"slices"
	"time"

	"github.com/alecthomas/kong"

	"github.com/omnisales/edgerelay/relay/server/internal/certreload"
)

// appliedLive are the settings that Reload changes.
var appliedLive = []string{
	"log-level", "shutdown-delay", "drain-timeout", "retention", "retention-bytes", "allow-destinations",
	"allow-customer-destinations",
}

// watchCertificates keeps the certificates up to date with their files, until the node stops.
func (n *Node) watchCertificates() {
	c := &n.config
	if n.certificates.api != nil && !readOnce(c.TLSCert, c.TLSKey) {
		n.watched = append(n.watched, n.certificates.api)
	}
	if n.certificates.cluster != nil && !readOnce(c.ClusterCA, c.ClusterCert, c.ClusterKey) {
		n.watched = append(n.watched, n.certificates.cluster)
	}
	n.runUntilStop(context.Background(), func(ctx context.Context) { certreload.Watch(ctx, n.watched...) })
}

// readOnce reports whether one of the paths is a pipe or the standard input. Reading it again could block permanently.
func readOnce(paths ...string) bool {
	return slices.ContainsFunc(paths, func(path string) bool {
		info, err := os.Stat(path)
		return path == "-" || err == nil && !info.Mode().IsRegular()
	})
}

// Reload reads certificates, keys and settings again. A file that is not valid changes nothing. readConfig returns the
// settings that the node would start with now, and configPath names the file that it reads, if any. Only one goroutine
// may call Reload at a time.
func (n *Node) Reload(configPath string, readConfig func() (*Config, error)) {
	for _, f := range n.watched {
		f.Refresh(time.Now())
	}
	changed := n.reloadSettings(configPath, readConfig)
	if n.reloadKey(readAdminKey, n.config.AdminKeyFile, n.authenticator.SetAdminKey) {
		changed = append(changed, "admin key")
	}
	if n.reloadKey(readJoinToken, n.config.JoinTokenFile, n.joined.bootstrapper.SetToken) {
		changed = append(changed, "join token")
	}
	n.log.Info("reloaded certificates, keys and settings", "changed", changed)
}

// reloadKey reads a key again, and reports whether set has changed it.
func (n *Node) reloadKey(read func(path string) (string, error), path string, set func(key string) (changed bool)) bool {
	if path == "" || readOnce(path) {
		return false
	}
	key, err := read(path)
	if err != nil {
		n.log.Error("a key cannot be reloaded, so the previous one stays in use", "error", err)
		return false
	}
	return set(key)
}

// reloadSettings reads the configuration file again, and returns the names of the settings that it has changed.
func (n *Node) reloadSettings(path string, read func() (*Config, error)) (changed []string) {
	if path != "" && readOnce(path) {
		n.log.Warn("the settings are not read again, because --config is not a file", "config", path)
		return nil
	}
	next, err := read()
	if err != nil {
		n.log.Error("the settings are not valid, so the previous ones stay in use", "error", err)
		return nil
	}
	used := *n.live.Load()
	var needRestart []string
	for _, name := range changedFlags(&used, next) {
		if slices.Contains(appliedLive, name) {
			changed = append(changed, name)
		} else {
			needRestart = append(needRestart, name)
		}
	}
	if len(needRestart) > 0 {
		n.log.Warn("changed settings need a restart", "settings", needRestart)
	}
	used.LogLevel, used.ShutdownDelay, used.DrainTimeout = next.LogLevel, next.ShutdownDelay, next.DrainTimeout
	used.Retention, used.RetentionBytes, used.AllowDestinations = next.Retention, next.RetentionBytes, next.AllowDestinations
	used.AllowCustomerDestinations = next.AllowCustomerDestinations
	n.logLevel.Set(used.LogLevel.Level)
	n.live.Store(&used)
	return changed
}

// changedFlags returns the names of the flags whose values differ.
func changedFlags(a, b *Config) (names []string) {
	before, after := flagsOf(*a), flagsOf(*b)
	for i, f := range before {
		if !reflect.DeepEqual(f.Target.Interface(), after[i].Target.Interface()) {
			names = append(names, f.Name)
		}
	}
	return names
}

// flagsOf returns the flags of serve with their values.
func flagsOf(c Config) []*kong.Flag {
	return kong.Must(&c, FlagVars).Model.Flags
}

// retention returns how long events are kept.
func (n *Node) retention() time.Duration { return time.Duration(n.live.Load().Retention) }

// retentionBytes returns the size that the data should not exceed.
func (n *Node) retentionBytes() int64 {
	if limit := n.live.Load().RetentionBytes; limit > 0 {
		return int64(limit)
	}
	_, total, err := n.cluster.DiskSpace()
	if err != nil {
		return math.MaxInt64
	}
	return int64(total / 10 * 6)
}
