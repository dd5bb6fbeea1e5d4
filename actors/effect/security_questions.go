package effect

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"

	"sojourn/actors/node"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/password"
)

// Hasher hashes the answers to security questions with the password hash function, because answers
// are even easier to guess than passwords.
type Hasher interface {
	Hash(ctx context.Context, secret identity.Secret) (identity.Hash, error)
	Verify(ctx context.Context, hash identity.Hash, secret identity.Secret) (bool, error)
}

var errNoHasher = errors.New("security answers cannot be stored: no password hasher is configured")

// hashAnswers returns a copy of o in which the plaintext answers to security questions are replaced
// by an attribute with their hashes.
func (e *Runner) hashAnswers(ctx context.Context, o node.Object) (node.Object, error) {
	if len(o.Answers) == 0 {
		return o, nil
	}
	if e.config.AnswerHasher == nil {
		return o, errNoHasher
	}
	hashed := make([]string, len(o.Answers))
	for i, a := range o.Answers {
		hash, err := e.config.AnswerHasher.Hash(ctx, a.Answer)
		if err != nil {
			return o, err
		}
		encoded, err := json.Marshal(node.StoredAnswer{Question: a.Question, Hash: hash})
		if err != nil {
			return o, fmt.Errorf("encode a security answer: %w", err)
		}
		hashed[i] = string(encoded)
	}
	attributes := maps.Clone(o.Attributes)
	if attributes == nil {
		attributes = map[string][]string{}
	}
	attributes[identity.AttributeQuestions] = hashed
	o.Attributes, o.Answers = attributes, nil
	return o, nil
}

// checkAnswers verifies a user's answers to security questions. Wrong answers count toward the
// lockout limit.
func (e *Runner) checkAnswers(ctx context.Context, inv Invocation, r realm.Name, c node.CheckAnswers) (node.ProofResult, error) {
	if e.config.AnswerHasher == nil {
		return node.ProofResult{}, errNoHasher
	}
	guess := inv.authenticatorAttempt(r, c.User, identity.QuestionsAuthenticator, c.Lockout)
	verdict, user, err := e.config.Users.AuthenticateFactor(ctx, r, c.User, guess, func(ctx context.Context, _ identity.Identity) (bool, error) {
		return e.compareAnswers(ctx, c)
	})
	return e.toProofResult(r, verdict, user, 0), err
}

// compareAnswers reports whether all answers to the security questions are correct. It always
// verifies every answer, so that timing does not reveal which one is wrong.
func (e *Runner) compareAnswers(ctx context.Context, c node.CheckAnswers) (bool, error) {
	allMatch := len(c.Stored) > 0 && len(c.Stored) == len(c.Submitted)
	for i := range min(len(c.Stored), len(c.Submitted)) {
		ok, err := e.config.AnswerHasher.Verify(ctx, c.Stored[i].Hash, c.Submitted[i])
		if err != nil && !errors.Is(err, identity.ErrPassword) && !errors.Is(err, password.ErrHash) && !errors.Is(err, password.ErrCost) {
			return false, err
		}
		allMatch = allMatch && ok
	}
	return allMatch, nil
}
