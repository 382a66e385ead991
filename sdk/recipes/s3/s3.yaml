# Stores each order event in a bucket, as an object such as 2025-01-16/evt_1.json. The day is in UTC.
# Tested against a real server with the API of S3: SeaweedFS.
#
# S3_BUCKET_URL          such as https://my-bucket.s3.eu-west-1.amazonaws.com
# AWS_REGION             such as eu-west-1
# AWS_ACCESS_KEY_ID      of an IAM user who may call s3:PutObject
# AWS_SECRET_ACCESS_KEY
webhooks:
  - name: S3
    url: ${S3_BUCKET_URL}
    method: PUT
    events: [order.*]
    auth:
      type: aws
      service: s3
      region: ${AWS_REGION}
      access_key_id: ${AWS_ACCESS_KEY_ID}
      secret_access_key: ${AWS_SECRET_ACCESS_KEY}
    plugins:
      - name: s3
    retry: {preset: 1d}
    # S3 accepts any content, so an error is never the fault of an event. KMS, for example, throttles with 400.
    back_off: status >= 300
