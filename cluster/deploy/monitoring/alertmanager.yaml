# A configuration for Alertmanager in which one fault is one page. Add your receiver, or copy the inner route into your
# own configuration.
route:
  receiver: on-call
  routes:
    # A receiver that is down also makes its events late and then fail, and each tenfold size is a further alert. So all
    # alerts about one webhook form a group. So do the other alerts of a tenant, and those about the nodes of a cluster.
    - matchers: ['alertname =~ "Edgerelay.+"']
      group_by: [job, cluster, namespace, service, store, webhook]
      group_wait: 1m
      group_interval: 30m # later alerts of the same fault come as one update
      repeat_interval: 12h

receivers:
  - name: on-call
