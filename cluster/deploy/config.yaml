# Settings of an edgerelay node. Lines that begin with # show the defaults: remove the # to change one.
# Flags of "edgerelay serve" and environment variables such as EDGERELAY_DATA_DIR take precedence over this file.
# After a change, run "edgerelay config check" with the name of this file.


### Node and API

# Data directory.
data-dir: /var/lib/edgerelay

# Address of the API and the admin UI. Anything but localhost needs admin-key-file.
#http-addr: 127.0.0.1:8080

# Address under which people reach the admin UI and the customer portal, such as https://webhooks.example.com or
# https://example.com/hooks. Links in messages and to the portal begin with it. Must be the same on every node.
#public-url:

# Name of this node. Default: the name stored in the data directory, else the one in cluster-cert, else node-1, or with
# join a name made from the address.
#node-id:

# File with the admin key (16 bytes or more). Without a key, the API is open to every user of this machine.
#admin-key-file:

# Id of a key of secret.key of which no copy is left. The node starts without it, and deliveries that need it wait.
#lost-secret-key:

# TLS certificate (PEM) of the API.
#tls-cert:

# Private key (PEM) of tls-cert.
#tls-key:

# Maximum open event streams (GET /api/events/stream).
#max-streams: 4096

# Second address that serves only inbound endpoints, so that the API need not be public. It uses tls-cert too.
#inbound-addr:

# Address under which providers reach inbound endpoints, such as https://in.example.com. Their URLs begin with it.
# Default: inbound-addr, else the address of the API.
#inbound-url:

# How long the API keeps a connection open without a request. Set it higher than the idle timeout of your load balancer.
#idle-timeout: 75s

# How long the node keeps serving after SIGTERM while /readyz returns 503, so that load balancers stop using it.
#shutdown-delay: 0s

# Addresses or networks of your reverse proxies, such as 127.0.0.1,10.0.0.0/24. For their requests, the audit log takes
# the client's address from X-Forwarded-For.
#trusted-proxies:


### Events and storage

# Maximum size of an event, up to 1048576, which is the default. If it is set, plugins may also return this much for
# small events.
#max-event-bytes:

# Reject numbers that do not fit a 64-bit float exactly. By default they cause a warning.
#strict-numbers: false

# How long events, delivery attempts and failed deliveries are kept, such as 7d or 36h. At least 1h.
#retention: 7d

# Size that the data stays within, such as 500GB. At least 512MiB. Request logs, bodies of finished events and then
# whole finished events are deleted early, and failed deliveries last. Default: 60% of the disk.
#retention-bytes:

# Size up to which the cache of stored data grows with the data, such as 1GB. At most 40% of the memory is used.
# Default: up to a quarter of the memory.
#cache-bytes:

# Maximum waiting deliveries per partition, of all tenants together. One tenant can use at most half, and one customer a
# quarter. Beyond its share, publishing returns 429, except that a receiver that is down has its oldest deliveries
# turned into failures. The limit shrinks as the disk fills.
#max-backlog: 20000000

# How many bytes of full details of successful attempts are logged per second and webhook. Beyond that, the log has the
# first 256 bytes of each response. Failures don't count toward it.
#evidence-bytes: 4096


### Deliveries

# Retry schedule of webhooks that are created without one: guide (3 attempts over about 3 seconds), 1h (8 attempts over
# about 1 hour), 1d (10 attempts over about 1 day), 3d (13 attempts over about 3 days); or your own, such as
# max_retries=8,initial_delay_ms=5000,max_delay_ms=1800000,multiplier=3,jitter=0.1. The preset guide is the schedule of
# the shop platform OmniSales. Must be the same on every node.
#default-retry: guide

# Longest delay that a receiver can request with Retry-After (on 429 and 503), up to 24h.
#max-retry-after: 24h

# Maximum concurrent requests to receivers. Default: as many as memory, CPU cores and the limit of open files allow,
# such as 4096 with 2 GiB and 2 cores.
#max-in-flight:

# Maximum concurrent requests of this node to one host.
#max-in-flight-per-host: 512

# How long to wait for requests in flight when the node stops.
#drain-timeout: 25s


### Reaching receivers

# Reject new unencrypted URLs also if their address is private.
#require-https: false

# Accept new http://, kafka:// and amqp:// URLs with public addresses. Their events and credentials cross the internet
# as plain text.
#allow-unencrypted: false

# Also reach old receivers whose TLS has only RSA key exchange. Anyone who later gets a receiver's private key can read
# recorded requests.
#allow-rsa-key-exchange: false

# Private networks that the tenants' webhooks may deliver to, such as 10.0.0.0/8,192.168.0.0/16. They are blocked by
# default.
#allow-destinations:

# Private networks that customers may enter as the address of their webhooks.
#allow-customer-destinations:

# DNS servers for the hosts of webhooks. Default: the system's.
#dns-server:

# HTTP proxy for all deliveries: http://[user:password@]host:port. If it has a password, use the environment variable.
#egress-proxy:

# Mail server for webhooks with a mailto: URL: smtp://user@host:587 (with STARTTLS) or smtps://user@host:465. With
# ?tls=off, smtp:// is not encrypted.
#smtp-url:

# File with the password for smtp-url. Without it, the password can be in the URL: use the environment variable then.
#smtp-password-file:

# Sender of all mails. Default: the user of smtp-url, if that is an address.
#smtp-from:

# CA certificates (PEM) to verify the mail server with, instead of the system's.
#smtp-ca:

# Name with which the node greets the mail server. Default: the machine's name if it has a domain, or else its IP
# address.
#smtp-helo:

# Maximum connections from this node to the mail server, for all webhooks together.
#smtp-connections: 3

# Let the egress proxy resolve host names. It must refuse private addresses itself. It gets requests to http:// URLs
# without CONNECT, which Squid allows for port 443 only.
#egress-proxy-resolves: false

# File with a web identity token for aws-roles. It is read again for each use.
#aws-token-file:

# Roles of AWS that a tenant's webhooks may assume without an access key.
#aws-roles:

# Endpoint at which all roles are assumed. Default: STS in the webhook's region.
#aws-sts-url:


### Single sign-on

# OpenID provider at which people sign in to the admin UI. Its redirect URI is public-url followed by
# /webhooks/session/oidc/callback.
#oidc-issuer:

# Client id of edgerelay at the provider.
#oidc-client-id:

# Client secret. Use the environment variable, or oidc-client-secret-file.
#oidc-client-secret:

# File with the client secret.
#oidc-client-secret-file:

# Roles of the provider's groups, such as admin=platform,support:eu=helpdesk. People in none of these groups can't sign
# in.
#oidc-roles:

# Claim with a person's groups, in the ID token or in userinfo.
#oidc-groups-claim: groups

# Scopes to request besides openid. Default: profile, email, and groups if the provider offers it.
#oidc-scopes:

# CA certificates (PEM) to verify the provider with, instead of the system's.
#oidc-ca:


### Cluster

# Addresses of the cluster's nodes. A DNS name stands for all its addresses. Omit it for a single node.
#join:

# Found a new cluster as soon as this many empty nodes have met. Default: when every node in join has answered that it
# is empty, and there are at least 3.
#bootstrap-expect:

# Address for traffic between nodes. Default: 127.0.0.1:7070, or port 7070 of all addresses if join names other
# machines.
#cluster-addr:

# Address that other nodes use to reach this one. Default: cluster-addr.
#advertise-addr:

# Availability zone or rack of the node. Replicas are spread over zones.
#zone:

# Remove a node that has been unreachable for this long, such as 1h or 1d, if the others can hold its data. 0s: never.
#replace-dead-after: 0s

# Compressed bytes per second at which this node sends a copy of a partition, such as to a new node. A node sends at
# most two copies at once, and receives at most two. The limit is lifted while the log exceeds 1 GiB, or the partition
# needs the replica to accept events. Erasures wait for a running copy.
#copy-rate: 16MiB

# CA certificate (PEM) of the cluster. Nodes on different machines need one.
#cluster-ca:

# Certificate (PEM) of this node, signed by cluster-ca. Its first DNS name must be the node's name.
#cluster-cert:

# Private key (PEM) of cluster-cert.
#cluster-key:

# File with the join token (16 bytes or more). Nodes with a token admit only nodes with the same token.
#join-token-file:


### Plugins

# Maximum size of a plugin's module or script, up to 33554432. Must be the same on every node.
#plugin-module-bytes: 8388608

# Memory limit of a plugin, from 65536 to 134217728. Must be the same on every node.
#plugin-memory-bytes: 33554432

# CPU limit of a plugin call, roughly in instructions (the default is about 250 ms), up to 8000000000. Events above 128
# KiB get more. Must be the same on every node.
#plugin-fuel: 1000000000


### Logs and profiles

# Format of the log: text or json.
#log-format: text

# Least severe level to log: debug, info, warn or error.
#log-level: info

# Address for profiles (net/http/pprof), on localhost only.
#debug-addr:

# OpenTelemetry collector that gets traces (OTLP over HTTP), such as http://127.0.0.1:4318.
#otlp-endpoint:
