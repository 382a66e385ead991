paths:
  /api/cluster/verify:
    post:
      operationId: verifyCluster
      tags: [Node]
      summary: Compare the replicas
      description: |
        Starts to compare the replicas of the metadata group and of all partitions, and to read the table files of all
        nodes. Responds after a few seconds. While `status` is `running`, repeat the request with `resume`. Without
        further requests, the comparison continues slowly in the background. A mismatch deletes nothing.
      requestBody:
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                resume:
                  type: boolean
                  default: false
                  description: Continue the latest comparison, or return its result if it has finished.
            example: {resume: false}
      responses:
        "200":
          description: The progress or the result.
          content:
            application/json:
              schema:
                type: object
                required: [success, data]
                additionalProperties: false
                properties: {success: {const: true}, data: {$ref: '#/components/schemas/Verification'}}
components:
  schemas:
    Verification:
      type: object
      required: [status, started_at, finished_at, groups, disks]
      additionalProperties: false
      properties:
        status: {$ref: '#/components/schemas/VerificationStatus'}
        started_at: {type: string, format: date-time, description: When the comparison started.}
        finished_at: {type: [string, "null"], format: date-time, description: When it finished.}
        groups:
          type: array
          description: The metadata group and the partitions.
          items: {$ref: '#/components/schemas/VerifiedGroup'}
        disks:
          type: array
          description: The table files of each node.
          items: {$ref: '#/components/schemas/VerifiedDisk'}
      example:
        status: mismatch
        started_at: "2025-01-16T10:30:00Z"
        finished_at: "2025-01-16T10:30:02Z"
        groups: [{partition: 1, status: mismatch, replicas: [[node-1, node-2], [node-3]], unchecked: [], bytes: 812000}]
        disks: [{node: node-1, status: ok, bytes: 420000}]
    VerificationStatus:
      type: string
      enum: [running, ok, mismatch, damaged, incomplete]
      description: |
        `damaged` means that a node has a damaged table file. `incomplete` means that no mismatch or damage is known,
        but that some data could not be checked.
    VerifiedGroup:
      type: object
      required: [partition, status, replicas, unchecked, bytes]
      additionalProperties: false
      properties:
        partition: {type: integer, minimum: 0, description: "The partition's `id`, or 0 for the metadata group."}
        status: {$ref: '#/components/schemas/VerificationStatus'}
        replicas:
          type: array
          items: {type: array, items: {type: string}}
          description: The nodes, in sets that have the same data. The largest set is the first.
        unchecked: {type: array, items: {type: string}, description: The nodes whose replicas could not be compared.}
        bytes: {type: integer, minimum: 0, description: The size of the data that was compared.}
    VerifiedDisk:
      type: object
      required: [node, status, bytes]
      additionalProperties: false
      properties:
        node: {type: string, description: The node's `id`.}
        status: {$ref: '#/components/schemas/VerificationStatus'}
        bytes: {type: integer, minimum: 0, description: The size of the files that were read.}
