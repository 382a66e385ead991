// Package relay defines the types, states and errors that all other packages share. It does no I/O and starts no
// goroutines.
//
// relay/DESIGN.md has the glossary, the packages, and the path of an event through them.
//
// The states of a delivery, and what leads from one to the next. A probe of an open circuit breaker uses up no attempt,
// so it never leads to Dead.
//
//	from        what happens                              to
//	-           the event is accepted and matches          Pending
//	-           it is sent again to a webhook it missed    Replaying
//	Pending     an attempt succeeds                        Succeeded
//	Pending     a plugin or a corrected filter drops it    Filtered
//	Pending     the filter or a plugin with drop fails     Dead
//	Pending     an attempt fails                           Retrying
//	Pending     the leader changes during an attempt       Retrying
//	Pending     the last attempt fails, a user gives up    Dead
//	Pending     the webhook is paused, or memory is full   Backlog
//	Pending     the webhook is deleted, the event erased   Cancelled
//	Pending     a user skips it                            Cancelled
//	Pending     a newer event of its key replaces it       Superseded
//	Retrying    like Pending; also: past the retention     Dead
//	Backlog     like Retrying
//	Replaying   like Retrying; also: its job is cancelled  the state before
//	Dead        it is replayed or sent again               Replaying
//	Dead        it is resent automatically                 Succeeded, Filtered, Superseded or Dead
//	Dead        the event is erased                        Cancelled
//	Succeeded   it is sent again                           Replaying
//	Filtered    it is sent again                           Replaying
//	Cancelled   it is sent again                           Replaying
//	Superseded  it is sent again by its id                 Replaying
//
// A Pending delivery holds back the cursor; Retrying, Backlog, Replaying and Dead have a row. Users see Backlog as
// pending and Replaying as retrying. Pausing a webhook, switching it off and an open circuit breaker change no state:
// pending deliveries wait. Ending the delay of a delivery makes it Cancelled and Replaying in one step.
package relay
