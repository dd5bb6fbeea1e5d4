package node

import (
	"fmt"
	"time"

	"sojourn/actors/transaction"
)

// StartTransaction is the effect that creates a transaction, which a user approves in a separate
// login. A retry of the step gets the same transaction.
type StartTransaction struct {
	// Request.Subject is a username or an account ID.
	Request  transaction.Request
	Lifetime time.Duration
	// Seed is a secret that the journey engine sets, and from which the transaction's ID is derived.
	// LoginPage, also set by the engine, is the URL of this server's login page, if it has one.
	Seed      []byte
	LoginPage string
}

// GoString prints only the approval journey's name, because the other fields may be secret.
func (s StartTransaction) GoString() string {
	return fmt.Sprintf("node.StartTransaction{%q}", s.Request.Tree)
}

// String prints only the approval journey's name, like GoString.
func (s StartTransaction) String() string { return s.GoString() }

// TransactionStarted is the result of StartTransaction. No transaction was created if UnknownUser
// is true or ErrorMessage is not empty.
type TransactionStarted struct {
	ID           transaction.ID
	LoginPage    string
	UnknownUser  bool
	ErrorMessage string
}

// FindTransaction is the effect that reads a transaction. Its result is the zero value if the realm
// has no such transaction, for example because it has expired.
type FindTransaction struct{ ID transaction.ID }

// UpdateTransaction is the effect that adds data to the transaction that the login approves. Its
// result is an error message, or "".
type UpdateTransaction struct {
	Updates map[string]any
	// Transaction is the transaction's key in the store. The journey engine sets it, unless the login
	// approves no transaction.
	Transaction [16]byte
}

// GoString prints only the type, because the other fields may be secret.
func (FindTransaction) GoString() string { return "node.FindTransaction{}" }

// GoString prints only the type, because the other fields may be secret.
func (UpdateTransaction) GoString() string { return "node.UpdateTransaction{}" }

func (StartTransaction) zeroResult() (zero TransactionStarted)     { return zero }
func (FindTransaction) zeroResult() (zero transaction.Transaction) { return zero }
func (UpdateTransaction) zeroResult() (zero string)                { return zero }
