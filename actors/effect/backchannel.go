package effect

import (
	"bytes"
	"context"
	"errors"

	"github.com/google/uuid"

	"sojourn/actors/node"
	"sojourn/actors/transaction"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

const noTransactionsMessage = "backchannel authentication is not available in this environment"

// startForNode creates the transaction of a Backchannel Initialize node. The transaction's ID depends
// on a server secret, so the client of the initiating login cannot compute that ID.
func (t *Transactions) startForNode(ctx context.Context, inv Invocation, r realm.Name, s node.StartTransaction) (node.TransactionStarted, error) {
	if t == nil || s.Seed == nil {
		return node.TransactionStarted{ErrorMessage: noTransactionsMessage}, nil
	}
	txn := transaction.New(r, s.Request)
	if subject := s.Request.Subject; subject != "" {
		user, err := t.users.Lookup(ctx, r, subject)
		if errors.Is(err, identity.ErrNotFound) && uuid.Validate(subject) == nil { // journeys from PingOne Advanced Identity Cloud pass the account ID
			user, err = t.users.Search(ctx, r, identity.AttributeID, subject)
		}
		if errors.Is(err, identity.ErrNotFound) || errors.Is(err, identity.ErrAmbiguous) {
			return node.TransactionStarted{UnknownUser: true}, nil
		}
		if err != nil {
			return node.TransactionStarted{}, err
		}
		txn.Request.Subject, txn.Account, txn.Initiated = user.Name, user.AccountID(), t.now()
	}
	key := inv.idempotencyKey("transaction", string(s.Seed))
	id, err := transaction.NewID(bytes.NewReader(key[:]))
	if err == nil {
		_, err = t.create(ctx, id, txn, s.Lifetime) // if the transaction exists, an earlier attempt of this step created it
	}
	return node.TransactionStarted{ID: id, LoginPage: s.LoginPage}, err
}

// findForNode returns a transaction, or the zero value if the realm has no such transaction.
func (t *Transactions) findForNode(ctx context.Context, r realm.Name, id transaction.ID) (transaction.Transaction, error) {
	if t == nil {
		return transaction.Transaction{}, nil
	}
	found, err := t.Get(ctx, r, id)
	if errors.Is(err, transaction.ErrUnknown) {
		return transaction.Transaction{}, nil
	}
	return found, err
}

// updateForNode adds a Backchannel Notification node's data to a transaction. It returns a message
// if the transaction does not accept the data.
func (t *Transactions) updateForNode(ctx context.Context, u node.UpdateTransaction) (string, error) {
	if t == nil || u.Transaction == [16]byte{} {
		return "the login was not started by backchannel authentication", nil
	}
	err := t.update(ctx, u.Transaction, func(old transaction.Transaction) (transaction.Transaction, bool, error) {
		updated, err := old.AddUpdates(u.Updates)
		return updated, true, err
	})
	if errors.Is(err, transaction.ErrUnknown) || errors.Is(err, transaction.ErrUpdatesTooLarge) {
		return err.Error(), nil
	}
	return "", err
}
