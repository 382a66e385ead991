package commandtest_test

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// service is a mock of a vendor's API, and a node that delivers to it.
type service struct {
	*testing.T
	node *servertest.Node
	mux  *http.ServeMux
	url  string

	mu     sync.Mutex // held by handlers
	stored []string
}

func withService(t *testing.T, test func(s *service)) {
	servertest.RunAlone(t, func(t *testing.T) {
		s := &service{T: t, node: servertest.Start(t), mux: http.NewServeMux()}
		s.url = servertest.NewServer(t, s.mux).URL
		test(s)
	})
}

// serve adds a route that needs a header, and that takes and returns JSON.
func serve[T any](s *service, route, header string, respond func(r *http.Request, body T) (int, any)) {
	s.mux.HandleFunc(route, func(w http.ResponseWriter, r *http.Request) {
		s.mu.Lock()
		defer s.mu.Unlock()

		var body T
		name, value, _ := strings.Cut(header, ": ")
		if err := json.NewDecoder(r.Body).Decode(&body); err != nil || r.Header.Get(name) != value {
			s.Errorf("%v, with the headers %v", err, r.Header)
		}

		status, response := respond(r, body)
		w.WriteHeader(status)
		_ = json.NewEncoder(w).Encode(response)
	})
}

const withToken = "Authorization: Bearer access-token"

func grantToken(w http.ResponseWriter, more string) {
	w.Header().Set("Content-Type", "application/json")
	_, _ = io.WriteString(w, `{"access_token":"access-token","token_type":"Bearer"`+more+`}`)
}

// grantForJWT adds a token endpoint that wants an assertion with some claims. It returns the private key.
func (s *service) grantForJWT(path string, want object) string {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	must(s, err)

	s.mux.HandleFunc("POST "+path, func(w http.ResponseWriter, r *http.Request) {
		claims := jwt.MapClaims{}
		_, err := jwt.ParseWithClaims(r.FormValue("assertion"), claims, func(*jwt.Token) (any, error) { return key.Public(), nil })
		for name, value := range want {
			if err != nil || claims[name] != value {
				s.Errorf("the claim %s is %v, want %v: %v", name, claims[name], value, err)
			}
		}
		grantToken(w, "")
	})
	return string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)}))
}

// apply applies a recipe, with the mock in place of the vendor's hosts. A variable that is not set has its name as its
// value.
func (s *service) apply(name string, variables map[string]string) (dir string) {
	dir = s.TempDir()
	s.applyIn(dir, name, variables)
	return dir
}

// applyIn is apply for a directory that may have other recipes.
func (s *service) applyIn(dir, name string, variables map[string]string) {
	out := clitest.Run(s, "", "recipe", name, "--dir", dir).Want(s, 0, "Tested against a").Out
	for _, match := range regexp.MustCompile(`(?m)^# (\w+_\w+)`).FindAllStringSubmatch(out, -1) {
		s.Setenv(match[1], match[1])
	}
	for name, value := range variables {
		s.Setenv(name, value)
	}

	file := filepath.Join(dir, name+".yaml")
	text, err := os.ReadFile(file)
	must(s, err)
	text = regexp.MustCompile(`url: (https://[^/]+|\$\{\w+\})`).ReplaceAll(text, []byte("url: "+s.url))
	must(s, os.WriteFile(file, text, 0o666))

	clitest.Run(s, s.node.URL, "apply", "-f", dir).Want(s, 0, "created webhook")
}

func (s *service) publish(event string, data ...string) {
	for _, d := range data {
		s.node.Must(s, 202, "POST", "/api/events", fmt.Sprintf(`{"event":%q,"data":%s}`, event, d))
	}
}

// want waits for the end of all deliveries, of which one has failed for a reason.
func (s *service) want(reason string, stored ...string) {
	s.Helper()
	servertest.Eventually(s, "the deliveries to end", func() bool {
		return strings.Contains(s.node.Must(s, 200, "GET", "/api/webhooks", "").Raw, `"pending":0,"failed_deliveries":1`)
	})
	if failures := s.node.Must(s, 200, "GET", "/api/failures", "").Raw; !strings.Contains(failures, reason) {
		s.Errorf("%q is not in %s", reason, failures)
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	if got := slices.Sorted(slices.Values(s.stored)); !slices.Equal(got, stored) {
		s.Errorf("the service has %q, want %q", got, stored)
	}
}

func TestAlgoliaRecipe(t *testing.T) {
	type batch struct {
		Requests []struct {
			Action string
			Body   struct{ ObjectID, Name string }
		}
	}

	withService(t, func(s *service) {
		const key = "X-Algolia-API-Key: ALGOLIA_API_KEY"
		serve(s, "POST /1/indexes/products/batch", key, func(_ *http.Request, b batch) (int, any) {
			var done []string
			for _, r := range b.Requests {
				if len(r.Body.Name) > 10_000 {
					return 400, object{"message": "too big", "status": 400}
				}
				done = append(done, r.Action+" "+r.Body.ObjectID)
			}
			s.stored = append(s.stored, done...)
			return 200, object{"taskID": 1}
		})

		s.apply("algolia", nil)
		s.publish("product.updated",
			`{"product_id":820982911946154508}`, `{"product_id":2,"name":"`+strings.Repeat("x", 10_001)+`"}`)
		s.publish("product.deleted", `{"product_id":"old"}`)
		s.want("rule_give_up", "deleteObject old", "updateObject 820982911946154508")
	})
}

func TestBigQueryRecipe(t *testing.T) {
	type insert struct {
		SkipInvalidRows bool
		Rows            []struct {
			InsertID string
			JSON     struct{ ID, Data string }
		}
	}

	withService(t, func(s *service) {
		const route = "POST /bigquery/v2/projects/GOOGLE_PROJECT/datasets/shop/tables/events/insertAll"
		reasons := map[string]string{`{"n":1}`: "invalid", `{"n":3}`: "backendError"}
		serve(s, route, withToken, func(_ *http.Request, in insert) (int, any) {
			response := map[string][]object{}
			for i, row := range in.Rows {
				if reason, fails := reasons[row.JSON.Data]; fails {
					failure := object{"index": i, "errors": []object{{"reason": reason}}}
					response["insertErrors"] = append(response["insertErrors"], failure)
				} else if in.SkipInvalidRows && row.InsertID == row.JSON.ID {
					s.stored = append(s.stored, row.JSON.Data)
				}
			}
			clear(reasons)
			return 200, response
		})
		key := s.grantForJWT("/token", object{
			"iss":   "GOOGLE_CLIENT_EMAIL",
			"aud":   s.url + "/token",
			"scope": "https://www.googleapis.com/auth/bigquery.insertdata",
		})

		s.apply("bigquery", map[string]string{"GOOGLE_PRIVATE_KEY": key})
		s.publish("order.created", `{"n":1}`, `{"n":2}`, `{"n":3}`)
		s.want("invalid", `{"n":2}`, `{"n":3}`)
	})
}

func TestElasticsearchRecipeGivesUpOnlyBadDocuments(t *testing.T) {
	for _, bad := range []string{"document_parsing_exception", "strict_dynamic_mapping_exception"} {
		t.Run(bad, func(t *testing.T) {
			withService(t, func(s *service) {
				// The last one is for an alias without an index for writing.
				refusals := []string{bad, "index_closed_exception", "illegal_argument_exception"}
				const lines = "Content-Type: application/x-ndjson"
				serve(s, "POST /products/_bulk", lines, func(_ *http.Request, in map[string]object) (int, any) {
					result := object{"status": 200}
					if len(refusals) > 0 {
						result = object{"status": 400, "error": object{"type": refusals[0]}}
						refusals = refusals[1:]
					} else {
						s.stored = append(s.stored, fmt.Sprint(in["index"]["_id"]))
					}
					return 200, object{"items": []object{{"index": result}}}
				})

				s.apply("elasticsearch", nil)
				s.publish("product.updated", `{"product_id":1}`)
				s.want(bad)

				s.publish("product.updated", `{"product_id":2}`)
				<-time.After(10 * time.Minute)
				s.want(bad, "2")
			})
		})
	}
}

func TestSalesforceRecipe(t *testing.T) {
	for _, code := range []string{"REQUIRED_FIELD_MISSING", "DUPLICATES_DETECTED", "FIELD_CUSTOM_VALIDATION_EXCEPTION"} {
		t.Run(code, func(t *testing.T) { checkSalesforceRecipe(t, code) })
	}
}

// checkSalesforceRecipe checks that two contacts share a call, and that one is given up after a refusal.
func checkSalesforceRecipe(t *testing.T, refusal string) {
	type upsert struct {
		Records []struct {
			Attributes struct{ Type string }
			ID         string `json:"Shop_Id__c"`
			LastName   string
		}
	}

	withService(t, func(s *service) {
		const route = "PATCH /services/data/v62.0/composite/sobjects/Contact/Shop_Id__c"
		serve(s, route, withToken, func(_ *http.Request, u upsert) (int, any) {
			if len(u.Records) != 2 {
				s.Errorf("a call with %d contacts, want both", len(u.Records))
			}

			var results []object
			for _, r := range u.Records {
				errors := []object{}
				if r.LastName == "" {
					errors = append(errors, object{"statusCode": refusal})
				} else {
					s.stored = append(s.stored, r.Attributes.Type+" "+r.ID)
				}
				results = append(results, object{"success": len(errors) == 0, "errors": errors})
			}
			return 200, results
		})
		key := s.grantForJWT("/services/oauth2/token",
			object{"iss": "SALESFORCE_CLIENT_ID", "sub": "SALESFORCE_USER", "aud": "https://login.salesforce.com"})

		s.apply("salesforce", map[string]string{"SALESFORCE_PRIVATE_KEY": key})
		s.publish("customer.created", `{"customer_id":1}`)
		<-time.After(20 * time.Second)
		s.publish("customer.created", `{"customer_id":2,"name":"Shop GmbH"}`)
		s.want(refusal, "Contact 2")
	})
}

func TestQuickBooksRecipe(t *testing.T) {
	type receipt struct {
		TxnDate string
		Line    [1]struct {
			Amount              float64
			SalesItemLineDetail struct{ ItemRef struct{ Value string } }
		}
	}

	withService(t, func(s *service) {
		const route = "POST /v3/company/QUICKBOOKS_REALM_ID/salesreceipt"
		serve(s, route, withToken, func(r *http.Request, in receipt) (int, any) {
			line := in.Line[0]
			if id := r.FormValue("requestid"); id == "" || len(id) > 50 || line.Amount < 0 {
				return 200, object{"Fault": object{"type": "ValidationFault"}}
			}
			s.stored = append(s.stored, fmt.Sprint(line.Amount, " on ", line.SalesItemLineDetail.ItemRef.Value, " at ", in.TxnDate))
			return 200, object{"SalesReceipt": object{"Id": "1"}}
		})
		s.mux.HandleFunc("POST /oauth2/v1/tokens/bearer", func(w http.ResponseWriter, r *http.Request) {
			_, secret, _ := r.BasicAuth()
			if secret == "QUICKBOOKS_CLIENT_SECRET" && r.FormValue("refresh_token") == "QUICKBOOKS_REFRESH_TOKEN" {
				grantToken(w, `,"expires_in":3600,"refresh_token":"the-next-one"`)
			}
		})

		dir := s.apply("quickbooks", map[string]string{
			"QUICKBOOKS_ITEM_ID":   "7",
			"QUICKBOOKS_CURRENCY":  "CAD", // not that of the sample
			"QUICKBOOKS_TIME_ZONE": "America/Vancouver",
		})
		for _, order := range []string{`{"total":-1}`, `{"total":5}`, `{"total":99.99,"currency":"cad"}`} {
			s.node.Must(s, 202, "POST", "/api/events",
				`{"event":"order.created","created_at":"2000-01-01T00:00:00Z","data":`+order+`}`)
		}
		s.want("rule_give_up", "5 on 7 at 1999-12-31", "99.99 on 7 at 1999-12-31")

		s.publish("order.created", `{"total":15000,"currency":"JPY"}`)
		servertest.Eventually(s, "the order in yen to fail", func() bool {
			log := clitest.Run(s, s.node.URL, "webhooks", "logs", "QuickBooks", "--status=failed", "-o", "json")
			return strings.Contains(log.Out, "the order is in JPY")
		})
		clitest.Run(s, s.node.URL, "apply", "-f", dir).Want(s, 0, noChanges)
	})
}

// The slow tests run these recipes against real servers.
func TestRecipesApplyAndAreNotOverwritten(t *testing.T) {
	withService(t, func(s *service) {
		for _, name := range []string{"elasticsearch", "s3", "sqs"} {
			dir := s.apply(name, nil)
			clitest.Run(s, "", "recipe", name, "--dir", dir).Want(s, 1, "another --dir")
			clitest.Run(s, s.node.URL, "apply", "-f", dir).Want(s, 0, noChanges)
		}
	})
}
