//go:build e2e

// Package monitoring tests the alert rules and the dashboard with promtool, which the script install provides.
package monitoring

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"
)

// clusterLabels tell clusters apart. Any one of them is enough.
var clusterLabels = []string{"cluster", "namespace", "service"}

// scenario is a test in promtool's format.
type scenario struct {
	Name     string   `json:"name"`
	Interval string   `json:"interval"`
	Series   []series `json:"input_series" yaml:"input_series"`
	Checks   []check  `json:"promql_expr_test" yaml:"promql_expr_test"`
}

type series struct {
	Series string `json:"series"`
	Values string `json:"values"`
}

type check struct {
	Expr string   `json:"expr"`
	Time string   `json:"eval_time" yaml:"eval_time"`
	Want []sample `json:"exp_samples" yaml:"exp_samples"`
}

type sample struct {
	Labels string `json:"labels"`
	Value  int    `json:"value"`
}

func promtool(t *testing.T, args ...string) {
	t.Helper()
	program, err := exec.LookPath("promtool")
	if err != nil {
		program = "../../../bin/promtool"
	}
	if out, err := exec.Command(program, args...).CombinedOutput(); err != nil {
		t.Errorf("promtool %v: %v\n%s", args, err, out)
	}
}

// run runs scenarios with the alert rules.
func run(t *testing.T, scenarios []scenario) {
	t.Helper()
	rules, err := filepath.Abs("alerts.yaml")
	if err != nil {
		t.Fatal(err)
	}
	text, err := json.Marshal(map[string]any{"rule_files": []string{rules}, "tests": scenarios})
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "test.json")
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
	promtool(t, "test", "rules", file)
}

// load reads a file of YAML or JSON.
func load(t *testing.T, file string, value any) {
	t.Helper()
	text, err := os.ReadFile(file)
	if err == nil {
		err = yaml.Unmarshal(text, value)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// breakages returns the scenarios that are healthy at first and then make alerts fire.
func breakages(t *testing.T) []scenario {
	var file struct{ Tests []scenario }
	load(t, "alerts_test.yaml", &file)
	return slices.DeleteFunc(file.Tests, func(s scenario) bool { return s.Name != "breaks" })
}

func TestE2E_AlertsFireAndStayQuiet(t *testing.T) {
	promtool(t, "check", "rules", "--lint-fatal", "alerts.yaml")
	promtool(t, "test", "rules", "alerts_test.yaml")
}

func TestE2E_EveryAlertHasATest(t *testing.T) {
	var file struct {
		Groups []struct{ Rules []struct{ Alert string } }
	}
	load(t, "alerts.yaml", &file)
	tests := fmt.Sprint(breakages(t))
	for _, group := range file.Groups {
		for _, rule := range group.Rules {
			if !strings.Contains(tests, `alertname="`+rule.Alert+`"`) {
				t.Errorf(`no test named "breaks" in alerts_test.yaml expects %s`, rule.Alert)
			}
		}
	}
}

// Beside a healthy cluster that differs in only one label, a broken one has the same alerts, and they name it.
func TestE2E_AlertsKeepClustersApart(t *testing.T) {
	var scenarios []scenario
	for _, label := range clusterLabels {
		broken, healthy := "{"+label+`="broken",`, "{"+label+`="healthy",`
		for _, alone := range breakages(t) {
			both := scenario{Name: label, Interval: alone.Interval}
			for _, s := range alone.Series {
				start, _, _ := strings.Cut(s.Values, "x")
				both.Series = append(both.Series, series{strings.Replace(s.Series, "{", broken, 1), s.Values},
					series{strings.Replace(s.Series, "{", healthy, 1), start + "x100"})
			}
			for _, c := range alone.Checks {
				c.Expr = strings.ReplaceAll(c.Expr, "ALERTS{", "ALERTS"+broken)
				both.Checks = append(both.Checks, c, check{Expr: "ALERTS{" + label + `!="broken"}`, Time: c.Time})
			}
			scenarios = append(scenarios, both)
		}
	}
	run(t, scenarios)
}

// queries returns the queries of each panel as Grafana sends them if "All" is selected, and the nodes are the instance
// node of the job edgerelay.
func queries(t *testing.T) map[string][]string {
	var dashboard struct {
		Templating struct {
			List []struct {
				Name     string
				AllValue *string `yaml:"allValue"`
			}
		}
		Panels []struct {
			Title   string
			Targets []struct{ Expr string }
		}
	}
	load(t, "dashboard.json", &dashboard)
	var replace []string
	for _, v := range dashboard.Templating.List {
		if v.AllValue != nil {
			replace = append(replace, "$"+v.Name, *v.AllValue)
		}
	}
	// The first pair that matches is used.
	grafana := strings.NewReplacer(append(replace, "$job", "edgerelay", "$instance", "node", "$__rate_interval", "5m")...)
	panels := map[string][]string{}
	for _, p := range dashboard.Panels {
		for _, target := range p.Targets {
			panels[p.Title] = append(panels[p.Title], grafana.Replace(target.Expr))
		}
	}
	return panels
}

// Every query has results for each of two clusters, and none for other programs.
func TestE2E_DashboardShowsEachClusterAndNothingElse(t *testing.T) {
	selector := regexp.MustCompile(`(\w+)\{[^}]*?(,\w+="\w+")?\}`) // a metric, and the value that it needs of a label
	panels := queries(t)
	var scenarios []scenario
	for _, label := range clusterLabels {
		s := scenario{Name: label, Interval: "1m"}
		add := func(metric []string, job, instance, cluster string) {
			name := fmt.Sprintf(`%s{job=%q,instance=%q,%s=%q,le="1"%s}`, metric[1], job, instance, label, cluster, metric[2])
			if added := (series{name, "1+1x5"}); !slices.Contains(s.Series, added) {
				s.Series = append(s.Series, added)
			}
		}
		for _, panel := range panels {
			for _, query := range panel {
				for _, metric := range selector.FindAllStringSubmatch(query, -1) {
					add(metric, "edgerelay", "node", "a")
					add(metric, "edgerelay", "node", "b")
					add(metric, "other", "node", "other job")
					add(metric, "edgerelay", "other", "other program in the same job")
				}
				query = strings.ReplaceAll(query, "(10, ", "(1, ") // one series fills the list of topk
				s.Checks = append(s.Checks, check{"group by (" + label + ") (" + query + ")", "5m",
					[]sample{{"{" + label + `="a"}`, 1}, {"{" + label + `="b"}`, 1}}})
			}
		}
		scenarios = append(scenarios, s)
	}
	run(t, scenarios)
}

// Without a 0, Grafana would go on showing the last number.
func TestE2E_DashboardCountsVanishedNodesAsZero(t *testing.T) {
	s, panels := scenario{Interval: "1m"}, queries(t)
	for title, metric := range map[string]string{"Nodes up": "up", "Nodes that accept events": "edgerelay_meta_lease_held"} {
		s.Series = append(s.Series, series{metric + `{job="edgerelay",instance="node"}`, "1 stale"})
		s.Checks = append(s.Checks, check{panels[title][0], "0m", []sample{{`{job="edgerelay"}`, 1}}},
			check{panels[title][0], "10m", []sample{{`{job="edgerelay"}`, 0}}})
	}
	run(t, []scenario{s})
}

// Alertmanager sends one page for each combination of the labels in group_by.
func TestE2E_AlertsOfOneWebhookShareAPage(t *testing.T) {
	var config struct {
		Route struct {
			Routes []struct {
				GroupBy []string `yaml:"group_by"`
			}
		}
	}
	load(t, "alertmanager.yaml", &config)

	s := scenario{Interval: "1m", Series: []series{{`up{job="edgerelay"}`, "1x10"}}}
	for _, labels := range []string{
		`kind="receiver_down",subject="1",webhook="ERP",size="1"`, `kind="late",subject="1",webhook="ERP",size="1"`,
		`kind="late",subject="1",webhook="ERP",size="10"`, `kind="late",subject="2",webhook="CRM",size="1"`,
	} {
		s.Series = append(s.Series, series{`edgerelay_attention_alarm{store="shop",` + labels + "}", "1x10"})
	}

	groups := "count by (" + strings.Join(config.Route.Routes[0].GroupBy, ",") + `) (ALERTS{store="shop"})`
	s.Checks = []check{{groups, "9m", []sample{{`{store="shop",webhook="ERP"}`, 3}, {`{store="shop",webhook="CRM"}`, 1}}}}
	run(t, []scenario{s})
}
