package relay_test

import (
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const (
	module     = "github.com/omnisales/edgerelay/"
	program    = "cmd/edgerelay"
	commands   = program + "/internal/program"
	benchmarks = program + "/benchmarks"
	servecmd   = program + "/internal/servecmd"
	server     = "relay/server"
	servertest = "relay/server/servertest"
	events     = "relay/events/"
	webhooks   = "relay/webhooks/"
	internal   = "relay/internal/"
	replica    = internal + "replica"
	api        = internal + "api"
)

// wrappers lists the large dependencies with the packages that may import them. So a dependency can be replaced in one
// place.
var wrappers = map[string][]string{
	"github.com/hashicorp/raft": {"cluster"},
	"github.com/cockroachdb/pebble": {
		"cluster", "cluster/internal/diskfs", "cluster/internal/tables",
		"cluster/clustertest", "cluster/disktest", replica + "/replicatest", servertest, "plugins/compiletest",
	},
	"github.com/valyala/fasthttp": {
		api, api + "/web", api + "/webtest", api + "/probes", api + "/publishing", api + "/sessions",
		api + "/inbounds", program + "/internal/bench", benchmarks, servertest,
	},
	"github.com/alecthomas/kong": {
		commands, commands + "/generate", servecmd, program + "/internal/cli", program + "/internal/cli/clitest",
		benchmarks, server, servertest,
	},
	"github.com/wneessen/go-mail": {internal + "deliver/mail"},
	"github.com/coreos/go-oidc":   {api + "/openid"},
	"golang.org/x/oauth2":         {api + "/openid"},
	"github.com/fxamacker/cbor":   {internal + "query"},
	"github.com/aws":              {internal + "deliver/sender"},
	"github.com/golang-jwt":       {internal + "deliver/token"},
	"github.com/twmb/franz-go": {
		program + "/internal/source", program + "/internal/source/kafkatest", internal + "deliver/broker/kafka",
	},
	"github.com/rabbitmq":           {internal + "deliver/broker/rabbitmq"},
	"go.yaml.in/yaml":               {servecmd, program + "/internal/applycmd", program + "/internal/yamlfile", api + "/openapi"},
	"github.com/prometheus":         {api, api + "/probes", api + "/localproxy", server, program + "/internal/source"},
	"github.com/jackc/pgx":          {program + "/internal/source", program + "/internal/source/dbtest"},
	"github.com/go-sql-driver":      {program + "/internal/source", program + "/internal/source/dbtest"},
	"github.com/tetratelabs/wazero": {"plugins"},
	"go.opentelemetry.io":           {internal + "tracing"},
	"github.com/hashicorp/go-hclog": {"cluster"},
	"github.com/cespare/xxhash": {
		"relay", internal + "state/partitionstate", internal + "deliver/render", "cluster", "cluster/clustertest",
	},
	"github.com/santhosh-tekuri": {"relay/events/schema", servertest + "/contract"},
	"github.com/yuin/goldmark":   {"relay/docs"},
	"cel.dev/cel-go":             {"relay/events/filter"},
	"github.com/evanw/esbuild":   {"plugins/typescript"},
	"golang.org/x/text": { // messages; legacy encodings; normal forms of names
		"relay/events/schema", api + "/web", api + "/plan", "relay/input/userinput", internal + "content",
		program + "/internal/applycmd",
	},
}

// pure packages return the same output for the same input, on every node and in every test. Time, ids and randomness are
// arguments.
var pure = []string{
	"relay", "plugins/wasm", "cluster/codec", "cluster/compression",
	events + "canonical", events + "catalogue", events + "filter", events + "jsontree",
	events + "reference", events + "schema",
	webhooks + "registry", webhooks + "retry", webhooks + "setting", webhooks + "signature",
	"relay/health/concern", "relay/health/diagnosis", "relay/health/remedy", "relay/input/spelling",
	internal + "access", internal + "content", internal + "inbound", internal + "queue", internal + "ratelimit",
	internal + "regexcost", internal + "resend", internal + "share", internal + "systemevent",
	internal + "state", internal + "state/metastate", internal + "state/partitionstate",
	internal + "deliver/health", internal + "deliver/render", internal + "deliver/turn", replica + "/placement",
}

// parts of a node do I/O. With their subfolders, they import the shared types and pure packages, but not each other.
// relay/server connects them.
var parts = []string{
	api, internal + "intake", replica, internal + "deliver", internal + "tracing", "relay/ui", "relay/docs",
	"plugins",
}

// layers are the packages that work with raft groups, the lowest first. A package imports only those of lower layers.
var layers = [][]string{
	{replica + "/bootstrap", replica + "/clock", replica + "/counts", replica + "/peer"},
	{replica + "/metadata"},
	{replica + "/partition"},
	{replica + "/outages", replica + "/jobs", replica + "/retention", replica + "/reconcile", replica + "/keyrotation"},
	{replica + "/compare", replica + "/flows"},
	{replica},
}

func layerOf(pkg string) int {
	return slices.IndexFunc(layers, func(layer []string) bool { return slices.Contains(layer, pkg) })
}

func TestPackagesImportOnlyWhatTheyMay(t *testing.T) {
	packages := parsePackages(t)
	if len(packages) < 15 {
		t.Fatalf("only %d packages found", len(packages))
	}
	for pkg, files := range packages {
		documented := false
		for _, f := range files {
			documented = documented || f.Doc != nil
			for _, spec := range f.Imports {
				name, _ := strconv.Unquote(spec.Path.Value)
				if why := refuse(pkg, name); why != "" {
					t.Errorf("%s imports %s: %s", pkg, name, why)
				}
			}
			if slices.Contains(pure, pkg) {
				impurities(f, func(what string) { t.Errorf("%s uses %s: a pure package gets it as an argument", pkg, what) })
			}
		}
		if !documented {
			t.Errorf("%s has no package comment", pkg)
		}
	}
}

// refuse returns why a package must not import another one, or "".
func refuse(pkg, name string) string {
	for dependency, packages := range wrappers {
		if strings.HasPrefix(name, dependency) && !slices.Contains(packages, pkg) {
			return "only these may: " + strings.Join(packages, ", ")
		}
	}
	local, ours := strings.CutPrefix(name, module)
	switch {
	case strings.HasPrefix(pkg, "sdk/") && strings.Contains(name, ".") && !strings.HasPrefix(local, "sdk/"):
		return "the SDK has no dependencies"
	case !ours:
		sends := name == "net/http" && pkg != webhooks+"retry" // package retry only reads HTTP dates
		if slices.Contains(pure, pkg) && (name == "os" || sends || strings.HasSuffix(name, "/rand")) {
			return "a pure package does no I/O and has no randomness"
		}
		return ""
	case slices.Contains(strings.Split(local, "/"), "testdata"):
		return "only tests use testdata"
	case strings.HasPrefix(local, "cmd/") && !strings.HasPrefix(pkg, "cmd/"):
		return "nothing depends on the program"
	case pkg == servecmd && local == program+"/internal/plugincmd":
		return "" // a node starts the command that compiles plugins
	case strings.HasSuffix(local, "cmd") && !within(pkg, commands):
		return "only package program runs commands: what several of them need belongs in package cli"
	case pkg == "cluster" || strings.HasPrefix(pkg, "cluster/"):
		if local != "cluster" && !strings.HasPrefix(local, "cluster/") {
			return "cluster knows nothing about webhooks"
		}
		return ""
	case local == "cluster" && partOf(pkg) != replica && !within(pkg, server):
		return "only relay/internal/replica and relay/server connect cluster to the rest"
	case layerOf(pkg) >= 0 && layerOf(local) >= layerOf(pkg):
		return "it belongs to the same layer or a higher one"
	case within(local, server) && !within(pkg, server) && !within(pkg, program):
		return "the parts of a node don't know what connects them"
	case partOf(local) != "" && partOf(local) != partOf(pkg) && !slices.Contains(pure, local) &&
		!within(pkg, server) && !within(pkg, program):
		return "the parts of a node don't import each other: relay/server connects them"
	}
	return ""
}

func within(pkg, folder string) bool { return pkg == folder || strings.HasPrefix(pkg, folder+"/") }

func partOf(pkg string) string {
	for _, part := range parts {
		if within(pkg, part) {
			return part
		}
	}
	return ""
}

func impurities(f *ast.File, found func(string)) {
	ast.Inspect(f, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.GoStmt:
			found("a goroutine")
		case *ast.SelectorExpr:
			if x, ok := n.X.(*ast.Ident); ok && x.Name == "time" && slices.Contains([]string{"Now", "Since", "Until", "After", "Sleep", "NewTimer", "NewTicker", "AfterFunc"}, n.Sel.Name) {
				found("time." + n.Sel.Name)
			}
		}
		return true
	})
}

// parsePackages parses the program's files, without tests, by folder.
func parsePackages(t *testing.T) map[string][]*ast.File {
	packages := map[string][]*ast.File{}
	err := filepath.WalkDir("..", func(name string, d fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) { // make e2e may be packaging a client
			return nil
		}
		if err != nil {
			return err
		}
		if d.IsDir() && (d.Name() == "testdata" || d.Name() == "node_modules" || strings.HasPrefix(d.Name(), ".") && len(d.Name()) > 2) {
			return fs.SkipDir
		}
		if !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return nil
		}
		f, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ParseComments)
		if err != nil {
			return err
		}
		pkg := strings.TrimPrefix(path.Dir(filepath.ToSlash(name)), "../")
		packages[pkg] = append(packages[pkg], f)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return packages
}

// state.Format rises with the releases. A feature that depends on it would be switched off during the next upgrade.
func TestNewestFormatIsOnlyReported(t *testing.T) {
	isNewest := func(e ast.Expr) bool { return types.ExprString(e) == "state.Format" }

	for pkg, files := range parsePackages(t) {
		if within(pkg, internal+"state") || strings.HasSuffix(pkg, "test") {
			continue
		}

		for _, f := range files {
			for n := range ast.Preorder(f) {
				var operands []ast.Expr
				switch n := n.(type) {
				case *ast.BinaryExpr:
					operands = []ast.Expr{n.X, n.Y}
				case *ast.CallExpr:
					operands = n.Args
				}

				if slices.ContainsFunc(operands, isNewest) {
					t.Errorf("%s has %s: name the format that introduced the feature", pkg, types.ExprString(n.(ast.Expr)))
				}
			}
		}
	}
}
