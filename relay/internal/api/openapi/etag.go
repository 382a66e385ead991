package openapi

import (
	"slices"
	"strings"
)

// editablePaths have an ETag in their responses, and take If-Match in changes.
var editablePaths = []string{
	"/api/webhooks/{id}", "/api/webhooks/{id}/secret/rotate", "/api/settings", "/api/tenants/{id}",
	"/api/event-types/{id}", "/api/inbound/{id}", "/api/plugins/{name}", "/api/plugins/{name}/module",
}

// creatingPaths have an ETag in the response to POST.
var creatingPaths = []string{"/api/webhooks", "/api/tenants", "/api/inbound"}

// addETag describes the headers ETag and If-Match, if the route has them.
func (r Route) addETag(doc, operation *Object) {
	editable := slices.Contains(editablePaths, r.Path) || r.Method == "POST" && r.Path == "/api/plugins"
	creates := r.Method == "POST" && slices.Contains(creatingPaths, r.Path)
	responses := operation.At("responses")

	if editable && r.Method != "GET" {
		operation.Set("parameters", append(operation.List("parameters"), Ref("parameters", "IfMatch")))
		responses.Set("412", Ref("responses", "PreconditionFailed"))
	}
	if r.Method == "DELETE" || !editable && !creates {
		return
	}

	for status, response := range responses.Children() {
		if name, ok := strings.CutPrefix(response.Text("$ref"), "#/components/responses/"); ok {
			response = doc.At("components", "responses", name)
		}
		if strings.HasPrefix(status, "2") {
			response.Set("headers", response.At("headers").Clone().Set("ETag", Ref("headers", "ETag")))
		}
	}
}
