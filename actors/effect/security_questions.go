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

// Hasher hashes answers to security questions as passwords are: they are guessed sooner.
type Hasher interface {
	Hash(ctx context.Context, secret identity.Secret) (identity.Hash, error)
	Verify(ctx context.Context, hash identity.Hash, secret identity.Secret) (bool, error)
}

var errNoHasher = errors.New("security answers cannot be stored: no password hasher is configured")

// withAnswers is an object with the hashes of its answers as an attribute.
func (e *Runner) withAnswers(ctx context.Context, o node.Object) (node.Object, error) {
	if len(o.Answers) == 0 {
		return o, nil
	}
	if e.config.Answers == nil {
		return o, errNoHasher
	}
	kept := make([]string, len(o.Answers))
	for i, a := range o.Answers {
		hash, err := e.config.Answers.Hash(ctx, a.Answer)
		if err != nil {
			return o, err
		}
		text, err := json.Marshal(node.KeptAnswer{Question: a.Question, Hash: hash})
		if err != nil {
			return o, fmt.Errorf("encode a security answer: %w", err)
		}
		kept[i] = string(text)
	}
	attributes := maps.Clone(o.Attributes)
	if attributes == nil {
		attributes = map[string][]string{}
	}
	attributes[identity.AttributeQuestions] = kept
	o.Attributes, o.Answers = attributes, nil
	return o, nil
}

func (e *Runner) checkAnswers(ctx context.Context, once Once, r realm.Name, c node.CheckAnswers) (node.ProveResult, error) {
	if e.config.Answers == nil {
		return node.ProveResult{}, errNoHasher
	}
	guess := once.codeGuess(r, c.User, identity.QuestionsAuthenticator, c.Lockout)
	verdict, who, err := e.config.Users.AuthenticateFactor(ctx, r, c.User, guess, func(ctx context.Context, _ identity.Identity) (bool, error) {
		return e.compareAnswers(ctx, c)
	})
	return node.ProveResult(e.authenticated(r, verdict, who)), err
}

// compareAnswers compares all of them, so that its time does not reveal which one is wrong.
func (e *Runner) compareAnswers(ctx context.Context, c node.CheckAnswers) (bool, error) {
	right := len(c.Kept) > 0 && len(c.Kept) == len(c.Given)
	for i := range min(len(c.Kept), len(c.Given)) {
		ok, err := e.config.Answers.Verify(ctx, c.Kept[i].Hash, c.Given[i])
		if err != nil && !errors.Is(err, identity.ErrPassword) && !errors.Is(err, password.ErrHash) && !errors.Is(err, password.ErrCost) {
			return false, err
		}
		right = right && ok
	}
	return right, nil
}
