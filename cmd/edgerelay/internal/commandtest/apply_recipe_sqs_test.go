package commandtest_test

import (
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
)

type sqsEntry struct {
	ID, MessageBody, MessageGroupID, MessageDeduplicationID string
	MessageAttributes                                       map[string]struct{ DataType, StringValue string }
}

// refuseAtSQS returns the response with an error's code.
func refuseAtSQS(code string, entries []sqsEntry) (int, any) {
	switch code {
	case "RequestThrottled":
		return 403, object{"__type": "com.amazonaws.sqs#" + code}
	case "ThrottlingException":
		var failed []object
		for _, e := range entries {
			failed = append(failed, object{"Id": e.ID, "SenderFault": true, "Code": code})
		}
		return 200, object{"Failed": failed}
	}
	return 400, object{"__type": "com.amazonaws.sqs#" + code}
}

// serveSQS follows the service model of SQS, with a smaller limit of size. It refuses the note "bad" permanently, and
// the note "again" once.
func (q *queue) serveSQS(fifo bool, trouble string) {
	type batch struct {
		QueueURL string
		Entries  []sqsEntry
	}
	validID := regexp.MustCompile(`^[\w-]{1,80}$`).MatchString
	validGroup := regexp.MustCompile(`^[!-~]{1,128}$`).MatchString
	refusedCharacter := regexp.MustCompile(`[^\t\n\r\x{20}-\x{D7FF}\x{E000}-\x{FFFD}\x{10000}-\x{10FFFF}]`)
	seen := map[string]bool{}
	retried := false

	const target = "X-Amz-Target: AmazonSQS.SendMessageBatch"
	serve(q.service, "POST /{$}", target, func(r *http.Request, in strict[batch]) (int, any) {
		q.requireAWS(r, "sqs", "application/x-amz-json-1.0")
		q.require(in.body.QueueURL == "SQS_QUEUE_URL", "the queue", in.body.QueueURL)
		q.require(len(in.body.Entries) <= 10, "at most 10 entries", in.body)
		if q.inTrouble(len(in.body.Entries)) {
			return refuseAtSQS(trouble, in.body.Entries)
		}
		if r.ContentLength > 300_000 {
			return 400, object{"__type": "com.amazonaws.sqs#BatchRequestTooLong"}
		}

		result := map[string][]object{}
		ids := map[string]bool{}
		for _, e := range slices.Backward(in.body.Entries) { // SQS promises no order of the results
			q.require(validID(e.ID) && !ids[e.ID], "a valid and distinct Id", e.ID)
			q.require(validGroup(e.MessageGroupID) == fifo, "a group only for FIFO", e.MessageGroupID)
			q.require(validGroup(e.MessageDeduplicationID) == fifo, "deduplication only for FIFO", e)
			ids[e.ID] = true

			switch {
			case refusedCharacter.MatchString(e.MessageBody), strings.Contains(e.MessageBody, `"bad"`):
				failure := object{"Id": e.ID, "SenderFault": true, "Code": "InvalidMessageContents"}
				result["Failed"] = append(result["Failed"], failure)
				continue
			case strings.Contains(e.MessageBody, `"again"`) && !retried:
				retried = true
				failure := object{"Id": e.ID, "SenderFault": false, "Code": "InternalError"}
				result["Failed"] = append(result["Failed"], failure)
				continue
			case !fifo || !seen[e.MessageDeduplicationID]:
				seen[e.MessageDeduplicationID] = true
				attributes := e.MessageAttributes
				q.store(e.MessageBody, attributes["event_id"].StringValue, attributes["event_type"].StringValue)
			}
			result["Successful"] = append(result["Successful"], object{"Id": e.ID})
		}
		return 200, result
	})
}

func TestSQSRecipes(t *testing.T) {
	for recipe, trouble := range map[string]string{"sqs": "RequestThrottled", "sqs-fifo": "QueueDoesNotExist"} {
		t.Run(recipe, func(t *testing.T) {
			withQueue(t, func(q *queue) {
				q.serveSQS(recipe == "sqs-fifo", trouble)
				q.apply(recipe, nil)
				q.checkTrouble()

				longID := strings.Repeat("x", 128)
				q.publishAll(order(longID, "a b ü", `\u0000 \ufffe \uffff 🎉`), order("retried", "r", "again"),
					order("refused", "b", "bad"), order("large", "l", strings.Repeat("x", 300_000)))
				q.publishTwins(2, "")
				q.wantStored("retried", "twin", "twin", longID)
			})
		})
	}
}

func TestSQSRecipesBackOffForThrottledEntries(t *testing.T) {
	for _, recipe := range []string{"sqs", "sqs-fifo"} {
		t.Run(recipe, func(t *testing.T) {
			withQueue(t, func(q *queue) {
				q.serveSQS(recipe == "sqs-fifo", "ThrottlingException")
				q.apply(recipe, nil)
				q.checkTrouble()
				q.wantBackOff()
			})
		})
	}
}

// wantBackOff checks that the rule back_off has decided an attempt.
func (q *queue) wantBackOff() {
	q.Helper()
	var webhooks []struct{ ID string }
	q.node.Must(q, 200, "GET", "/api/webhooks", "").Into(q, &webhooks)

	log := q.node.Must(q, 200, "GET", "/api/webhooks/"+webhooks[0].ID+"/logs?status=failed", "").Raw
	q.require(strings.Contains(log, `"rule":"back_off"`), "an attempt that has backed off", log)
}

func TestFailedEntryOfSQSFIFOIsNotOvertaken(t *testing.T) {
	withQueue(t, func(q *queue) {
		q.serveSQS(true, "")
		q.apply("sqs-fifo", nil)
		q.publishAll(order("first", "key", "again"), order("second", "key", ""))
		q.wantSummary(0)

		q.mu.Lock()
		defer q.mu.Unlock()
		q.require(slices.Equal(q.stored, []string{"first", "second"}), "the events in order", q.stored)
	})
}
