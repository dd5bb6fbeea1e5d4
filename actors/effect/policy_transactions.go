package effect

import (
	"context"
	"crypto/sha256"
	"errors"
	"slices"
	"time"

	"sojourn/actors/transaction"
	"sojourn/cts/session"
	"sojourn/cts/token"
)

// A session's transactions for policies are listed in several tokens, so that parallel requests seldom compete for
// one. A full list drops its oldest transaction, so a session has at most listsPerSession*listLength open ones.
const (
	listsPerSession = 8
	listLength      = 8
)

// closedLifetime is how long a closed transaction remains stored, which lets the store recognize a repeated write.
const closedLifetime = 30 * time.Second

// InitiateForResource stores a transaction with which a session can approve one access to a resource.
func (t *Transactions) InitiateForResource(ctx context.Context, sess *session.Session, journey, resource string) (transaction.ID, error) {
	id, err := transaction.NewID(t.rand)
	if err != nil {
		return id, err
	}
	dropped, err := t.addToList(ctx, sess.ID, id.StoreKey())
	if err != nil {
		return id, err
	}
	if len(dropped) > 0 {
		if _, err := t.close(ctx, token.ID(dropped), func(old transaction.Transaction) bool { return old.ClosedBy == "" }); err != nil {
			return id, err
		}
	}
	_, err = t.create(ctx, id, transaction.ForResource(sess, journey, resource), transaction.PolicyLifetime)
	return id, err
}

// addToList adds the key of a transaction to one of a session's lists, and returns the key that it displaces, if any.
func (t *Transactions) addToList(ctx context.Context, owner session.ID, key token.ID) (dropped []byte, err error) {
	sum := sha256.Sum256(slices.Concat([]byte("sojourn transaction list\x00"), owner[:], []byte{key[0] % listsPerSession}))
	put := token.Put{Kind: token.Transaction, ID: token.ID(sum[:len(key)]), Expires: t.now().Add(transaction.PolicyLifetime)}
	list, err := t.tokens.Token(ctx, put.Kind, put.ID, 0)
	for range maxCASAttempts {
		if errors.Is(err, token.ErrNotFound) {
			list = token.Token{}
		} else if err != nil {
			return nil, err
		}
		keys := slices.Concat([]byte(list.Body), key[:])
		excess := max(0, len(keys)-listLength*len(key))
		put.Seq = list.Seq
		put.Body = keys[excess:]
		var won bool
		if list, won, err = t.tokens.PutToken(ctx, put); won {
			return keys[:excess], err
		}
	}
	return nil, newContentionError("a session's list of transactions")
}

// ApprovedJourney returns the journey of a transaction that approves an access to a resource, or else "".
func (t *Transactions) ApprovedJourney(ctx context.Context, id transaction.ID, sess *session.Session, resource string) (string, error) {
	found, err := t.Get(ctx, sess.Principal.Realm, id)
	if errors.Is(err, transaction.ErrUnknown) || err == nil && !found.Approves(sess, resource) {
		return "", nil
	}
	return found.Request.Tree, err
}

// Use uses up a transaction that approves an access to a resource. It returns true to only one caller in the cluster.
func (t *Transactions) Use(ctx context.Context, id transaction.ID, sess *session.Session, resource string) (bool, error) {
	return t.close(ctx, id.StoreKey(), func(old transaction.Transaction) bool { return old.Approves(sess, resource) })
}

// close closes a transaction that meets a condition, and reports whether this call has done so.
func (t *Transactions) close(ctx context.Context, key token.ID, condition func(transaction.Transaction) bool) (bool, error) {
	attempt, err := transaction.NewID(t.rand) // the store would take an equal write of another request for a retry
	if err != nil {
		return false, err
	}
	stored, old, err := decodeTransaction(t.tokens.LatestToken(ctx, token.Transaction, key))
	if errors.Is(err, transaction.ErrUnknown) || err == nil && !condition(old) {
		return false, nil
	} else if err != nil {
		return false, err
	}
	body, err := old.Close(attempt.String()).Encode()
	if err != nil {
		return false, err
	}
	_, won, err := t.tokens.PutToken(ctx, token.Put{Kind: token.Transaction, ID: key, Seq: stored.Seq, Expires: t.now().Add(closedLifetime), Body: body})
	if errors.Is(err, token.ErrNotFound) {
		return false, nil
	}
	return won, err
}
