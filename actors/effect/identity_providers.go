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

// Providers asks identity providers, each for a bounded time: *idp.Providers. Errors say to operators
// why there is no answer.
type Providers interface {
	Authorize(ctx context.Context, a node.Authorize) (address string, err error)
	Redeem(ctx context.Context, r node.Redeem) (node.FederatedIdentity, error)
}

const noProviders = "identity providers are not available"

func (e *Runner) authorize(ctx context.Context, r realm.Name, a node.Authorize) node.Authorization {
	if e.config.Providers == nil {
		return node.Authorization{Fault: noProviders}
	}
	address, err := e.config.Providers.Authorize(ctx, a)
	return node.Authorization{URL: address, Fault: e.providerFault(r, a.Provider, err)}
}

// redeem keeps what a provider has said as it keeps what a script's call has brought: a code is good once.
func (e *Runner) redeem(ctx context.Context, once Once, r realm.Name, proof node.Redeem) (node.FederatedIdentity, error) {
	if e.config.Providers == nil || e.config.Scripts == nil {
		return node.FederatedIdentity{Fault: noProviders}, nil
	}
	p := *proof.Provider
	proof.Provider = &p
	if p.Secret = e.secret(p.Secret); node.HasPlaceholder(string(p.Secret)) {
		return node.FederatedIdentity{Fault: e.providerFault(r, &p, errors.New("the placeholder in clientSecret has no value: set it in scripts.values"))}, nil
	}
	got, fault, err := kept(ctx, e.config.Scripts, once, r, []string{p.Name, proof.Kind, proof.Proof}, true, func(again bool) node.FederatedIdentity {
		vouched, err := e.config.Providers.Redeem(ctx, proof)
		vouched.Fault, vouched.Lost = e.providerFault(r, &p, err), again && err != nil
		return vouched
	})
	if fault != "" {
		got = node.FederatedIdentity{Fault: fault}
	}
	return got, err
}

// secret is one with what operators have set in the place of its placeholders, as that is now.
func (e *Runner) secret(s realm.ProviderSecret) realm.ProviderSecret {
	var holder struct{ Secret string }
	holder.Secret = string(s)
	raw, err := json.Marshal(holder)
	if err != nil || json.Unmarshal(node.ResolveDocument(raw, e.config.Value), &holder) != nil {
		return s
	}
	return realm.ProviderSecret(holder.Secret)
}

// providerFault tells the operator of an error, and returns its words.
func (e *Runner) providerFault(r realm.Name, p *realm.IdentityProvider, err error) string {
	if err == nil {
		return ""
	}
	text := fmt.Sprintf("%.400s", err)
	e.config.Logger.Warn("login at an identity provider failed", "realm", r, "provider", p.Name, "err", text)
	return text
}

func (e *Runner) findScript(ctx context.Context, r realm.Name, f node.FindScript) (script.Resolved, error) {
	var p *script.Program
	var err error
	if e.config.Program != nil {
		p, err = e.config.Program(ctx, r, f.ID)
	}
	if fault, own := errors.AsType[*script.Error](err); own {
		return script.Resolved{Fault: fault.Error()}, nil
	}
	if stock, is := script.Stock(f.ID); is && p == nil && err == nil {
		p, err = script.NewProgram(stock, nil)
	}
	if p == nil {
		return script.Resolved{Fault: fmt.Sprintf("script %.80q not found", f.ID)}, err
	}
	return script.Resolved{Program: p}, err
}
