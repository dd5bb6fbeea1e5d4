package nodes_test

import (
	"sojourn/actors/node"
	"sojourn/actors/transaction"
)

// backchannelResult returns the effect result that one of these transcript commands specifies, or nil
// for another command:
//
//	started [nobody|ERROR]   the result of creating a transaction
//	transaction JSON         the transaction that was read
//	notified [ERROR]         the result of adding data to a transaction
func (r *transcriptRunner) backchannelResult(name, rest string) any {
	switch {
	case name == "started" && rest == "":
		return node.TransactionStarted{ID: transaction.ID{1}, LoginPage: "https://login.example/am/XUI/"}
	case name == "started":
		return node.TransactionStarted{UnknownUser: rest == "nobody", ErrorMessage: rest}
	case name == "transaction":
		var found transaction.Transaction
		r.decode(rest, &found)
		return found
	case name == "notified":
		return rest
	}
	return nil
}
