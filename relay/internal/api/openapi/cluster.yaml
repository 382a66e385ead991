paths:
  /api/cluster:
    get:
      operationId: getCluster
      tags: [Node]
      summary: "Get the cluster's state"
      description: "Returns the nodes and partitions as they are now. A node that doesn't respond within a second is `unreachable`. This also works when the majority of the nodes is down."
      responses:
        "200":
          description: "The cluster's current state."
          content: {application/json: {schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/Cluster'}}}}}
  /api/cluster/backup:
    get:
      operationId: backupCluster
      tags: [Node]
      summary: Back up the cluster
      description: |
        Returns one file with all data of all stores: events, deliveries, failed deliveries, webhooks, keys, plugins and the audit log. It contains everything that was confirmed before the request, and ends with a checksum. `edgerelay cluster restore` creates a new cluster from it. Its content is compressed.
        The backup contains `secret.key`, sealed with the admin key of this request, so a restore needs only that key. A person who uses single sign-on has no key, and gets 403. A node without keys seals it with any bearer token of 16 characters or more. Without one, a restore needs a copy of `secret.key`.
        The cluster keeps working during a backup; each node makes one full backup and one without events at a time.
        Until the backup is complete, data that is erased in the meantime may still be on a disk: `DELETE /api/events/{id}/data` waits for the backup, or returns 503.
      parameters:
        - {name: no_events, in: query, description: "Leave out events, deliveries, failed deliveries and statistics. Such a backup is small enough to make every few minutes. Don't confirm it, because `last_backup_at` is about full backups.", schema: {type: boolean, default: false}, example: false}
      responses:
        "200":
          description: The backup file.
          headers: {Content-Disposition: {description: A suggested file name., schema: {type: string}}}
          content: {application/octet-stream: {schema: {type: string, contentEncoding: binary}}}
  /api/cluster/confirm-backup:
    post:
      operationId: confirmBackup
      tags: [Node]
      summary: Confirm that a backup is stored
      description: |
        Sets `last_backup_at`, which the metrics and `edgerelay doctor` report. `edgerelay cluster backup` sends this request after it has verified a file and written it to disk. Returns 503 if a node runs a version that doesn't record backups.
      requestBody:
        required: true
        content: {application/json: {schema: {type: object, required: [time], additionalProperties: false, properties: {time: {type: integer, minimum: 1, maximum: 4294967295, description: "When the backup began, in Unix seconds. A future time counts as now."}}}, example: {time: 1737023400}}}
      responses:
        "200":
          description: "The cluster's current state."
          content: {application/json: {schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/Cluster'}}}}}
  /api/cluster/rebalance:
    post:
      operationId: rebalanceCluster
      tags: [Node]
      summary: Rebalance the partition leaders
      description: |
        Spreads the leaders of the partitions over the nodes: by the load of the last minute, or by number if there is no load or no difference. A leader moves only if that makes a clear difference, so the request is safe to repeat.
        The leaders move one after another, each after its attempts in progress have ended. The response doesn't wait for that; the first node in `replicas` is the one that will lead.
      responses:
        "200":
          description: "The cluster's current state."
          content: {application/json: {schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/Cluster'}}}}}
  /api/cluster/pause:
    post:
      operationId: pauseDeliveries
      tags: [Node]
      summary: Pause all deliveries
      description: |
        Events are still accepted. Nothing is delivered or retried until `POST /api/cluster/resume`; replay jobs wait too. Attempts in progress end. Test deliveries are still sent.
        Waiting deliveries don't expire during the pause: it doesn't count towards the retention. Each webhook keeps its own `paused`.
        A restored cluster (`edgerelay cluster restore`) starts paused. Returns 503 if a node runs a version that doesn't support the pause.
      responses:
        "200":
          description: "The cluster's current state. Deliveries are paused."
          content: {application/json: {schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/Cluster'}}}}}
  /api/cluster/resume:
    post:
      operationId: resumeDeliveries
      tags: [Node]
      summary: Resume all deliveries
      description: Waiting deliveries are made now.
      responses:
        "200":
          description: "The cluster's current state. Deliveries are no longer paused."
          content: {application/json: {schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/Cluster'}}}}}
  /api/cluster/rotate-secret-key:
    post:
      operationId: rotateSecretKey
      tags: [Node]
      summary: Replace the key that encrypts secrets
      description: |
        Creates a new key on all nodes and encrypts the secrets and header values of all webhooks with it. The secrets themselves stay the same, and the cluster keeps working. Responds when everything is encrypted again. If the request is interrupted, repeat it.
        The nodes keep the old key to decrypt sessions, cursors and responses to requests with an `Idempotency-Key`. The next rotation removes it, or this request with `finish`.
        Returns 409 if a node is down, if another rotation is running, or if the old key is still needed.
      requestBody:
        content: {application/json: {schema: {type: object, additionalProperties: false, properties: {finish: {type: boolean, default: false, description: "Only remove the old keys. This is possible a day after the rotation."}}}, example: {finish: false}}}
      responses:
        "200":
          description: The keys that the nodes have now.
          content: {application/json: {schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/SecretKeys'}}}}}
        "409": {$ref: '#/components/responses/Conflict'}
  /api/cluster/nodes/{id}:
    parameters:
      - {name: id, in: path, required: true, description: The node's `id`., schema: {type: string, minLength: 1}, example: node-4}
    delete:
      operationId: removeNode
      tags: [Node]
      summary: Remove a node
      description: |
        Moves the node's data and leaderships to the other nodes, then removes the node from the cluster and stops its process. The response doesn't wait for that: the node is `leaving` until it is removed, and then no longer listed. Safe to repeat.
        You can also remove a node that is down. Returns 409 if fewer ready nodes would remain than a partition has `replicas`, unless `force` is true, and always if one of its partitions has lost its majority.
      parameters:
        - {name: force, in: query, description: Remove the node even if too few ready nodes remain., schema: {type: boolean, default: false}, example: false}
      responses:
        "200":
          description: The node is being removed.
          content: {application/json: {schema: {$ref: '#/components/schemas/Gone'}, example: {success: true, data: {id: node-4}}}}
        "409": {$ref: '#/components/responses/Conflict'}
  /api/cluster/nodes/{id}/drain:
    parameters:
      - {name: id, in: path, required: true, description: The node's `id`., schema: {type: string, minLength: 1}, example: node-3}
    post:
      operationId: drainNode
      tags: [Node]
      summary: Drain a node
      description: |
        Moves the node's leaderships to other nodes. The node keeps its data, votes and answers requests. It stays `drained` after a restart. The response doesn't wait for the leaders: they have moved when the node's `leaders` is 0. Safe to repeat.
        Returns 409 if half of the nodes or more would be drained, and 503 if a node runs a version that doesn't support draining.
      responses:
        "200":
          description: "The cluster's current state."
          content: {application/json: {schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/Cluster'}}}}}
        "409": {$ref: '#/components/responses/Conflict'}
  /api/cluster/nodes/{id}/undrain:
    parameters:
      - {name: id, in: path, required: true, description: The node's `id`., schema: {type: string, minLength: 1}, example: node-3}
    post:
      operationId: undrainNode
      tags: [Node]
      summary: Let a drained node lead again
      description: |
        The node gets its partitions back, unless it can't lead for another reason. The response doesn't wait for that. Safe to repeat.
      responses:
        "200":
          description: "The cluster's current state."
          content: {application/json: {schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/Cluster'}}}}}
  /api/cluster/partitions:
    post:
      operationId: repartitionCluster
      tags: [Node]
      summary: Change the number of partitions
      description: |
        Creates new partitions for all events that are published from then on, and responds when they are in use. Publishing continues in the meantime. The old partitions become `closed`: they finish their deliveries and retries, and are deleted after the retention.
        Creates none if the cluster already has this number, so it is safe to repeat. By itself, a cluster keeps one partition for each node. After this request, it never goes below the given number.
      requestBody:
        required: true
        content: {application/json: {schema: {type: object, required: [partitions], additionalProperties: false, properties: {partitions: {type: integer, minimum: 1, maximum: 64, description: The new number of partitions. A multiple of the number of nodes gives each node the same work.}}}, example: {partitions: 8}}}
      responses:
        "200":
          description: "The cluster's current state."
          content: {application/json: {schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/Cluster'}}}}}
        "409": {$ref: '#/components/responses/Conflict'}
  /api/cluster/replicas:
    post:
      operationId: setReplicas
      tags: [Node]
      summary: Change the number of replicas
      description: |
        Sets how many nodes hold each partition. With five replicas, any two nodes may fail. Replicas are added or removed one at a time, while the cluster keeps working. The response doesn't wait for that: partitions are `moving` until they have their replicas. Safe to repeat.
        Returns 409 if the cluster has fewer than five nodes for five replicas.
      requestBody:
        required: true
        content: {application/json: {schema: {type: object, required: [replicas], additionalProperties: false, properties: {replicas: {type: integer, enum: [3, 5]}}}, example: {replicas: 3}}}
      responses:
        "200":
          description: "The cluster's current state."
          content: {application/json: {schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/Cluster'}}}}}
        "409": {$ref: '#/components/responses/Conflict'}
  /api/cluster/leader-zones:
    post:
      operationId: setLeaderZones
      tags: [Node]
      summary: Choose the zones whose nodes lead
      description: |
        Keeps the leaders in some zones, such as those near your shop. Other nodes lead only while no node of these zones can. Replicas may be copied to these zones too. With an empty list, all nodes lead. The response doesn't wait until the leaders have moved. Safe to repeat.
      requestBody:
        required: true
        content: {application/json: {schema: {type: object, required: [zones], additionalProperties: false, properties: {zones: {type: array, items: {type: string}, description: "Each zone must have a node."}}}, example: {zones: []}}}
      responses:
        "200":
          description: "The cluster's current state."
          content: {application/json: {schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/Cluster'}}}}}
  /api/cluster/repair:
    post:
      operationId: repairCluster
      tags: [Node]
      summary: Rebuild partitions that have lost their majority
      description: |
        Rebuilds each partition that has lost its majority from its most advanced surviving replica. Events that only the missing nodes had are lost, even if these nodes return later. So start every node that still has its disk first.
        The other partitions keep working. The response doesn't wait until the rebuilt partitions are copied to other nodes: they are `moving` until then. Safe to repeat.
      requestBody:
        content: {application/json: {schema: {type: object, additionalProperties: false, properties: {dry_run: {type: boolean, default: false, description: "Only list the partitions, and change nothing."}}}, example: {dry_run: true}}}
      responses:
        "200":
          description: The partitions that were rebuilt, or would be.
          content: {application/json: {schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/Repair'}}}}}
        "409": {$ref: '#/components/responses/Conflict'}
  /api/cluster/confirm-clock:
    post:
      operationId: confirmClock
      tags: [Node]
      summary: Confirm the time after a clock jump
      description: "Makes all nodes trust their current time immediately. Expired data is deleted by this time, and data that was stored with a later time gets the current time. Without this request, that takes a day or longer."
      responses:
        "200":
          description: "The cluster's current state."
          content: {application/json: {schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/Cluster'}}}}}
        "409": {$ref: '#/components/responses/Conflict'}
  /api/cluster/partitions/{id}/transfer:
    parameters:
      - {name: id, in: path, required: true, description: The partition's `id`., schema: {type: string, minLength: 1}, example: '1'}
    post:
      operationId: transferPartition
      tags: [Node]
      summary: "Move a partition's leadership"
      description: "Makes a node the leader of the partition, now and in the future. Responds when the node leads."
      requestBody:
        required: true
        content: {application/json: {schema: {type: object, required: [to], additionalProperties: false, properties: {to: {type: string, description: "The new leader: a node that holds a replica of the partition."}}}, example: {to: node-2}}}
      responses:
        "200":
          description: "The cluster's current state."
          content: {application/json: {schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/Cluster'}}}}}
components:
  schemas:
    Cluster:
      type: object
      required: [meta_leader, nodes, partitions, replicas, deliveries_paused_since, deleted_failures, exceeded_shares, last_backup_at]
      additionalProperties: false
      properties:
        meta_leader: {type: [string, 'null'], description: "The leader of the metadata group, which stores webhooks, API keys, event types and plugins."}
        nodes: {type: array, items: {$ref: '#/components/schemas/Node'}}
        partitions: {type: array, items: {$ref: '#/components/schemas/Partition'}}
        findings: {type: array, items: {$ref: '#/components/schemas/ClusterFinding'}, description: "The results of the checks that `edgerelay doctor` and the admin UI show."}
        availability: {type: string, description: "A sentence that says whether events are accepted, and whether another node may fail."}
        replicas: {type: integer, enum: [3, 5], description: "How many replicas each partition has if there are enough nodes."}
        leader_zones: {type: array, items: {type: string}, description: "The zones whose nodes lead; empty if all nodes do."}
        deliveries_paused_since: {type: [string, 'null'], format: date-time, description: "When all deliveries were paused; null if they are not paused. `POST /api/cluster/resume` resumes them. In a restored cluster this is the time of the backup."}
        deleted_failures: {type: array, items: {$ref: '#/components/schemas/DeletedFailures'}, description: "Failed or skipped deliveries that were deleted although nobody had resent them, for each reason that occurred in the last day."}
        exceeded_shares: {type: array, items: {$ref: '#/components/schemas/ExceededShare'}, description: "The tenants and customers that wanted more than their share of a resource in the last ten minutes. At most 500, with tenants first."}
        secret_key_id: {type: string, description: The id of the key in secret.key that encrypts secrets. It is not secret.}
        last_backup_at: {type: [string, 'null'], format: date-time, description: "When the last confirmed backup began; null if there is none."}
    ExceededShare:
      type: object
      required: [store, customer, resource, at]
      additionalProperties: false
      properties:
        store: {type: string}
        customer: {type: [string, 'null'], description: "Null if the share of the whole tenant was exceeded."}
        resource: {enum: [slots, backlog, publish_queue, streams, plugin_time, details, requests, links]}
        at: {$ref: '#/components/schemas/Milliseconds', description: The last time.}
    DeletedFailures:
      type: object
      required: [reason, count, since, until]
      additionalProperties: false
      properties:
        reason: {enum: [disk_space, retention, webhook_deleted]}
        count: {type: integer, minimum: 1}
        since: {$ref: '#/components/schemas/Milliseconds', description: The first deletion after a day without any.}
        until: {$ref: '#/components/schemas/Milliseconds', description: The last deletion.}
    Repair:
      type: object
      required: [dry_run, partitions]
      additionalProperties: false
      properties:
        dry_run: {type: boolean}
        partitions: {type: array, items: {$ref: '#/components/schemas/LostPartition'}}
    LostPartition:
      type: object
      required: [partition, missing, survivor, last_index]
      additionalProperties: false
      properties:
        partition: {type: integer, minimum: 1}
        missing: {type: array, items: {type: string}, description: The nodes that are down or have lost their disks.}
        survivor: {type: [string, 'null'], description: "The node with the most advanced replica; null if no node has one, so that a repair loses all events of the partition."}
        last_index: {type: integer, minimum: 0, description: "The last log entry that the survivor has."}
      example: {partition: 2, missing: [node-4, node-5], survivor: node-3, last_index: 90210}
    SecretKeys:
      type: object
      required: [key_id, old_key_ids, webhooks]
      additionalProperties: false
      properties:
        key_id: {type: string, description: The id of the key that encrypts. It reveals nothing about the key.}
        old_key_ids: {type: array, items: {type: string}, description: The keys that only decrypt.}
        webhooks: {type: integer, minimum: 0, description: The number of webhooks whose secrets were encrypted again.}
      example: {key_id: 5f0c1a9e, old_key_ids: [c03d77b2], webhooks: 214}
    Node:
      type: object
      required: [id, address, api_address, version, status, zone, leaders, voters, disk_free_bytes, disk_short, cannot_reach, leaving, clock_offset_ms, clock, connection_error, certificates, distrusts, without_join, drained, problems, settings]
      additionalProperties: false
      properties:
        id: {type: string}
        address: {type: string, description: The address that the other nodes use.}
        api_address: {type: string}
        version: {type: string}
        status: {enum: [ready, starting, unreachable], description: "A node is also `starting` while it catches up with a partition."}
        zone: {type: string}
        leaders: {type: integer, minimum: 0, description: "The number of raft groups that the node leads: partitions and the metadata group."}
        voters: {type: integer, minimum: 0, description: The number of raft groups in which the node votes.}
        disk_free_bytes: {type: [integer, 'null'], minimum: 0}
        disk_short: {type: boolean, description: "Low disk space. Leadership moves to other nodes; when the disk is full, the node stops accepting events."}
        disk_full: {type: boolean, description: "The partitions that the node leads accept no events."}
        cannot_reach: {type: array, items: {type: string}, description: The nodes to which this node has no connection.}
        leaving: {type: boolean, description: True while the node is being removed.}
        clock_offset_ms: {type: [integer, 'null'], description: "Difference between this node's clock and the majority of the nodes; negative if this node is behind, null if unknown. The node corrects differences of more than 2000 ms by itself, but you should still synchronize the clock with NTP."}
        clock:
          type: [string, 'null']
          enum: [starting, alone, agreed, 'off', disputed, unconfirmed, null]
          description: |
            The state of the node's clock; null if it is unknown. `agreed`: the majority of the nodes has the same time. `off`: this node differs by more than a minute; it uses the time of the others and gives up its leaderships. `disputed`: no majority has the same time, and no expired data is deleted until one has. `alone`: there is no other node to compare with.
            `unconfirmed`: the clock has jumped, and it is unknown whether the old or the new time is right. Data is kept longer: a single node deletes nothing by the new time for a day. If the time is right now, confirm it with `POST /api/cluster/confirm-clock`.
        connection_error: {type: [string, 'null'], description: "Why the node that answered has no connection to this one; null if it has one."}
        certificates: {type: array, items: {$ref: '#/components/schemas/Certificate'}, description: "The certificates that the node uses; empty if it uses none."}
        distrusts: {type: array, items: {type: string}, description: "The nodes whose certificates this node would reject at the next connection, because their CA is not in its `--cluster-ca`."}
        without_join: {type: boolean, description: "The node was started without `--join`. If it loses its disk while the other nodes are down, it can't find its cluster again."}
        drained: {type: boolean, description: "An operator has asked that the node leads nothing."}
        problems: {type: array, items: {$ref: '#/components/schemas/NodeProblem'}, description: "What is wrong with the node; empty if it is unreachable."}
        settings: {type: object, additionalProperties: {type: string}, description: "The settings that must be the same on all nodes, by the name of the flag; empty if the node is unreachable."}
        usage: {oneOf: [{$ref: '#/components/schemas/NodeUsage'}, {type: 'null'}], description: "Null if the node is unreachable or has just started."}
      example: {id: node-1, address: '10.0.0.1:7070', api_address: '10.0.0.1:8080', version: v1.0.0, status: ready, zone: eu-1, leaders: 2, voters: 4, disk_free_bytes: 52613349376, disk_short: false, cannot_reach: [], leaving: false, clock_offset_ms: 3, clock: agreed, connection_error: null, certificates: [{name: api, expires_at: '2027-03-01T00:00:00Z', renew_by: '2027-01-30T00:00:00Z', error: null}], distrusts: [], without_join: false, drained: false, problems: [], settings: {retention: 7d}}
    NodeUsage:
      type: object
      description: How busy a node was, measured over five seconds.
      required: [cpu_cores, memory_bytes, events_per_second, deliveries_per_second]
      additionalProperties: false
      properties:
        cpu_cores: {oneOf: [{$ref: '#/components/schemas/Utilization'}, {type: 'null'}], description: "Null if unknown."}
        memory_bytes: {oneOf: [{$ref: '#/components/schemas/Utilization'}, {type: 'null'}], description: "Resident memory; null if unknown."}
        events_per_second: {type: number, minimum: 0, description: New events of the partitions that the node leads.}
        deliveries_per_second: {type: number, minimum: 0, description: Successful deliveries.}
    Utilization:
      type: object
      required: [used, limit]
      additionalProperties: false
      properties:
        used: {type: number, minimum: 0, description: The amount that the node's process uses.}
        limit: {type: number, minimum: 0, description: The amount that its container or machine allows.}
    ClusterFinding:
      type: object
      required: [check, severity, message, remedy]
      additionalProperties: false
      properties:
        check: {type: string, description: "The subject of the message, such as `backup`, `node-1` or `partition 3`."}
        severity: {enum: [ok, notice, problem, critical], description: "A `notice` is advice. A `problem` needs attention. A `critical` finding also makes `edgerelay doctor` fail."}
        message: {type: string, description: The result of the check. Its wording may change.}
        remedy: {type: string, description: What the operator should do. It may be empty.}
        node: {type: string, description: "The node that the finding is about, if any."}
        tenant: {type: string, description: "The tenant that the finding is about, if any."}
    NodeProblem:
      type: object
      required: [kind, message, advice, unfit]
      additionalProperties: false
      properties:
        kind: {type: string, description: "`low_disk`, `clock`, `slow_disk`, `secret_key`, `link`, `egress`, `detour`, `drained`, `mismatch`, `damage`, `conflict`, `clone`, `unreadable`, `unchecked`, `short_retention` or `over_limit`. Later versions may add kinds."}
        message: {type: string, description: What is wrong.}
        advice: {type: string, description: What the operator should do.}
        unfit: {type: boolean, description: Other nodes should lead while the problem lasts.}
    Certificate:
      type: object
      required: [name, expires_at, renew_by, error]
      additionalProperties: false
      properties:
        name: {enum: [api, cluster, cluster-ca], description: "`api`: for clients. `cluster`: for other nodes. `cluster-ca`: the CA that has signed the latter."}
        expires_at: {type: string, format: date-time}
        renew_by: {type: string, format: date-time, description: "From then on the node warns. This is 30 days before the certificate expires. If it is valid for less than 120 days, it is when a quarter of that time is left."}
        error: {type: [string, 'null'], description: "Why the node can't use the present files. It still uses what they contained before, but only until it restarts. Null if it uses them."}
    Partition:
      type: object
      required: [id, leader, replicas, term, applied_index, backlog, backlog_since, lag, moving, arrived_percent, state, load, majority_lost]
      additionalProperties: false
      properties:
        id: {type: integer, minimum: 1}
        leader: {type: [string, 'null']}
        replicas: {type: array, items: {type: string}, description: The nodes that hold a replica. The first one is the preferred leader.}
        term: {type: integer, minimum: 0}
        applied_index: {type: integer, minimum: 0}
        backlog: {type: integer, minimum: 0, description: The number of waiting deliveries.}
        load: {type: integer, minimum: 0, description: The approximate number of events and attempts in the last minute. Leaders are balanced by it.}
        backlog_since: {type: [string, 'null'], format: date-time, description: "When the event of the oldest waiting delivery was published, plus `delay_ms`; null if none is due or it is unknown."}
        lag: {type: integer, minimum: 0, description: The number of log entries that the slowest replica has not applied yet.}
        moving: {type: boolean, description: "True while replicas are being moved, added or removed, or are catching up."}
        behind: {type: array, items: {type: string}, description: "The running nodes whose replicas can't stand in for another one yet."}
        receiving: {type: array, items: {type: string}, description: "The running nodes to which the partition is being copied."}
        voters: {type: integer, minimum: 0, description: "How many replicas vote; 0 if unknown. A new replica votes once it is copied."}
        arrived_percent: {type: [integer, 'null'], minimum: 0, maximum: 100, description: "Progress of copying the replica's data."}
        state: {enum: [open, closed, coming], description: "`open`: accepts and delivers events. `closed`: replaced by newer partitions; finishes its deliveries. `coming`: not open yet."}
        majority_lost: {oneOf: [{$ref: '#/components/schemas/LostPartition'}, {type: 'null'}], description: "Null unless too few replicas are available to elect a leader. Start the missing nodes, or use `POST /api/cluster/repair` if their disks are lost."}
      example: {id: 1, leader: node-1, replicas: [node-1, node-2, node-3], term: 3, applied_index: 90210, backlog: 12, backlog_since: '2026-01-02T15:04:05Z', lag: 0, moving: false, arrived_percent: null, state: open, load: 5400, majority_lost: null}
