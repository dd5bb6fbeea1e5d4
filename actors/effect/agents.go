package effect

import (
	"context"

	"sojourn/actors/node"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// agentAuthenticator checks the passwords of agents' profiles. userstore.ByRealm implements it.
type agentAuthenticator interface {
	AuthenticateAgent(ctx context.Context, r realm.Name, hash realm.SecretHash, password identity.Secret, g identity.Guess) (identity.Verdict, error)
}

func (e *Runner) authenticateAgent(ctx context.Context, inv Invocation, r realm.Name, a node.AuthenticateAgent) (node.AgentResult, error) {
	agents, ok := e.config.Users.(agentAuthenticator)
	if !ok {
		return node.AgentResult{Verdict: identity.Unknown}, nil
	}
	attempt := inv.authenticatorAttempt(r, realm.AgentUsername(a.Name), identity.PasswordAuthenticator, inv.Lockout)
	verdict, err := agents.AuthenticateAgent(ctx, r, a.Hash, a.Password, attempt)
	return node.AgentResult{Verdict: verdict, UniversalID: r.ClientUniversalID(a.Name, e.config.Suffix)}, err
}
