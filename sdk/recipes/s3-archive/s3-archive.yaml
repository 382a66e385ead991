# Copies all events of a tenant to a bucket within about ten seconds, as objects of up to 1,000 lines.
# Each line is an event with its id, time, ordering key, customer and channels, as `edgerelay publish --file` takes it.
# Objects are in a folder for the day of the upload, in UTC. Test events go to the folder tests, so don't import it.
# After a retry, an event can be in two objects. An import counts the second one as a duplicate.
# For names that follow the order of each key, remove "ordered: false". An object then has one event of each key.
# System events are not copied. An erasure doesn't reach the bucket, so give the bucket a lifecycle rule.
# Tested against a real server with the API of S3: SeaweedFS.
#
# S3_BUCKET_URL          such as https://my-bucket.s3.eu-west-1.amazonaws.com/events, a folder for each tenant
# AWS_REGION             such as eu-west-1
# AWS_ACCESS_KEY_ID      of an IAM user who may call s3:PutObject
# AWS_SECRET_ACCESS_KEY
webhooks:
  - name: S3 archive
    url: ${S3_BUCKET_URL}
    method: PUT
    events: ['*']
    auth:
      type: aws
      service: s3
      region: ${AWS_REGION}
      access_key_id: ${AWS_ACCESS_KEY_ID}
      secret_access_key: ${AWS_SECRET_ACCESS_KEY}
    plugins:
      - name: s3-archive
    retry: {preset: 1d}
    ordered: false # otherwise, a key with many events would need as many objects
    # S3 accepts any content, so an error is never the fault of an event.
    back_off: status >= 300
    batch:
      format: lines
      path: /{date}/{time}-{id}.ndjson
      max_events: 1000
      max_bytes: 1048576
      max_wait_ms: 10000
