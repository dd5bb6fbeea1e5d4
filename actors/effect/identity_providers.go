package effect

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"sojourn/actors/node"
	"sojourn/actors/script"
	"sojourn/internal/realm"
)

// IdentityProviderClient is the OAuth 2.0 and OpenID Connect client for external identity
// providers. *idp.Client implements it. Every call has a timeout, and error messages are meant for
// operators.
type IdentityProviderClient interface {
	Authorize(ctx context.Context, a node.Authorize) (authURL string, err error)
	Redeem(ctx context.Context, r node.RedeemCredential) (node.FederatedIdentity, error)
}

const noProvidersMessage = "identity providers are not available"

// buildAuthorizationURL returns the URL at the identity provider to which the browser must be
// redirected. A failure is logged and reported in the result.
func (e *Runner) buildAuthorizationURL(ctx context.Context, r realm.Name, a node.Authorize) node.Authorization {
	if e.config.Providers == nil {
		return node.Authorization{ErrorMessage: noProvidersMessage}
	}
	authURL, err := e.config.Providers.Authorize(ctx, a)
	return node.Authorization{URL: authURL, ErrorMessage: e.logProviderError(r, a.Provider, err)}
}

// redeemAtProvider exchanges an authorization code or token for the user's identity at an identity
// provider. The result is recorded in the store, because a code can be redeemed only once and the
// step may be retried.
func (e *Runner) redeemAtProvider(ctx context.Context, inv Invocation, r realm.Name, req node.RedeemCredential) (node.FederatedIdentity, error) {
	if e.config.Providers == nil || e.config.Scripts == nil {
		return node.FederatedIdentity{ErrorMessage: noProvidersMessage}, nil
	}
	p := *req.Provider
	req.Provider = &p
	if p.Secret = e.resolveProviderSecret(p.Secret); node.HasPlaceholder(string(p.Secret)) {
		return node.FederatedIdentity{ErrorMessage: e.logProviderError(r, &p, errors.New("the placeholder in clientSecret has no value: set it in scripts.values"))}, nil
	}
	result, failure, err := callWithRecord(ctx, e.config.Scripts, inv, r, []string{p.Name, req.Kind, req.Credential}, true, func(interrupted bool) node.FederatedIdentity {
		federated, err := e.config.Providers.Redeem(ctx, req)
		federated.ErrorMessage, federated.Interrupted = e.logProviderError(r, &p, err), interrupted && err != nil
		return federated
	})
	if failure != "" {
		result = node.FederatedIdentity{ErrorMessage: failure}
	}
	return result, err
}

// resolveProviderSecret replaces the placeholders in a client secret with their current values.
func (e *Runner) resolveProviderSecret(s realm.ProviderSecret) realm.ProviderSecret {
	var holder struct{ Secret string }
	holder.Secret = string(s)
	raw, err := json.Marshal(holder)
	if err != nil || json.Unmarshal(node.ResolveDocument(raw, e.config.LookupPlaceholder), &holder) != nil {
		return s
	}
	return realm.ProviderSecret(holder.Secret)
}

// logProviderError logs an identity provider's error and returns its message, truncated to 600
// characters. It returns "" if err is nil.
func (e *Runner) logProviderError(r realm.Name, p *realm.IdentityProvider, err error) string {
	if err == nil {
		return ""
	}
	msg := fmt.Sprintf("%.600s", err)
	e.config.Logger.Warn("login at an identity provider failed", "realm", r, "provider", p.Name, "err", msg)
	return msg
}

// findScript loads a script by ID from the realm, or else from the built-in scripts. A missing or
// unsupported script is reported in the result, not as an error.
func (e *Runner) findScript(ctx context.Context, r realm.Name, f node.FindScript) (script.Resolved, error) {
	var p *script.Program
	var err error
	if e.config.LoadScript != nil {
		p, err = e.config.LoadScript(ctx, r, f.ID)
	}
	if scriptErr, isScriptErr := errors.AsType[*script.Error](err); isScriptErr {
		return script.Resolved{Fault: scriptErr.Error()}, nil
	}
	if def, isBuiltin := script.Builtin(f.ID); isBuiltin && p == nil && err == nil {
		p, err = script.NewProgram(def, nil)
	}
	if p == nil {
		return script.Resolved{Fault: fmt.Sprintf("script %.80q not found", f.ID)}, err
	}
	return script.Resolved{Program: p}, err
}
