// What the sample receiver in Go needs. It is a module of its own, so that the program doesn't depend on the library.
module receiver

go 1.27.0

require github.com/standard-webhooks/standard-webhooks/libraries v1.4.2
