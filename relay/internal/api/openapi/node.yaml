paths:
  /healthz:
    get:
      operationId: getHealth
      security: []
      tags: [Node]
      summary: Check that the node is alive
      responses:
        "200":
          description: The node is alive.
          content: {application/json: {schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {type: object, required: [status], additionalProperties: false, properties: {status: {const: ok}}}}}, example: {success: true, data: {status: ok}}}}
  /readyz:
    get:
      operationId: getReadiness
      security: []
      tags: [Node]
      summary: Check that the node is ready
      description: "Returns 503 with the reason if the node can't serve requests yet. A node that was away or lost its disk becomes ready once it has caught up, so that another node may stop then."
      responses:
        "200":
          description: The node is ready.
          content: {application/json: {schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {type: object, required: [status], additionalProperties: false, properties: {status: {const: ready}}}}}, example: {success: true, data: {status: ready}}}}
  /metrics:
    get:
      operationId: getMetrics
      tags: [Node]
      summary: Metrics
      description: "The node's metrics in the text format of Prometheus."
      responses:
        "200":
          description: The metrics.
          content: {text/plain: {schema: {type: string}}}
  /api/openapi.json:
    get:
      operationId: getDocument
      security: []
      tags: [Node]
      summary: This reference as OpenAPI
      responses:
        "200":
          description: OpenAPI 3.1.
          content: {application/json: {schema: {type: object, required: [openapi, info, paths], properties: {openapi: {type: string, pattern: '^3\.1\.'}}}}}
  /api/docs:
    get:
      operationId: getPage
      security: []
      tags: [Node]
      summary: This reference as a page
      responses:
        "200":
          description: The page.
          content: {text/html: {schema: {type: string}}}
  /api/docs/page.js:
    get:
      operationId: getPageScript
      security: []
      tags: [Node]
      summary: The page's script
      responses:
        "200":
          description: JavaScript.
          content: {text/javascript: {schema: {type: string}}}
  /api/docs/page.css:
    get:
      operationId: getPageStyle
      security: []
      tags: [Node]
      summary: The page's style
      responses:
        "200":
          description: CSS.
          content: {text/css: {schema: {type: string}}}
  /docs:
    get:
      operationId: getManual
      security: []
      tags: [Node]
      summary: The user manual
      description: An HTML page that lists all pages of the manual, or the results of a search.
      parameters:
        - {name: q, in: query, description: 'Words to search for, in any case. A section is found if it has all of them.', schema: {type: string, maxLength: 200}}
      responses:
        "200":
          description: The index of the manual, or the sections that were found.
          headers: {ETag: {schema: {type: string}}}
          content: {text/html: {schema: {type: string}}}
        "304":
          description: Unchanged since the request that returned this ETag.
          headers: {ETag: {schema: {type: string}}}
  /docs/{name}:
    parameters:
      - {name: name, in: path, required: true, description: 'Name of the page, such as `quickstart`.', schema: {type: string}, example: quickstart}
    get:
      operationId: getManualPage
      security: []
      tags: [Node]
      summary: A page of the user manual
      description: Also serves the script and the style sheet of the pages.
      responses:
        "200":
          description: The page.
          headers: {ETag: {schema: {type: string}}}
          content: {text/html: {schema: {type: string}}, text/css: {schema: {type: string}}, text/javascript: {schema: {type: string}}}
        "304":
          description: Unchanged since the request that returned this ETag.
          headers: {ETag: {schema: {type: string}}}
        "404":
          description: The manual has no such page. The response is a page that links to the index.
          headers: {ETag: {schema: {type: string}}}
          content: {text/html: {schema: {type: string}}}
