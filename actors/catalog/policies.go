package catalog

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"sojourn/actors/journey"
	"sojourn/internal/policy"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// policySets holds all policy sets of a realm.
type policySets struct {
	byName map[string]*policy.Set
	// decoded saves decoding a policy again unless it has a new revision.
	decoded map[policyRevision]*policy.Policy
}

type policyRevision struct{ name, rev string }

// PolicySet returns a realm's policy set, or policy.ErrNoSet.
func (c *Catalog) PolicySet(ctx context.Context, r realm.Name, name string) (*policy.Set, error) {
	cache, _, err := c.loadRealm(ctx, r)
	if err != nil {
		return nil, err
	}
	sets, err := cache.policies.get(ctx, func(old *policySets) (*policySets, error) { return c.readPolicySets(ctx, r, old) })
	if err != nil {
		return nil, fmt.Errorf("read the policies of %s: %w", r, err)
	}
	if sets.byName[name] == nil {
		return nil, policy.ErrNoSet
	}
	return sets.byName[name], nil
}

func (c *Catalog) readPolicySets(ctx context.Context, r realm.Name, old *policySets) (*policySets, error) {
	declared, err := c.documents.Documents(ctx, realm.KindPolicySet, r)
	if err != nil {
		return nil, err
	}
	documents, err := c.documents.Documents(ctx, realm.KindPolicy, r)
	if err != nil {
		return nil, err
	}
	sets := &policySets{byName: map[string]*policy.Set{}, decoded: make(map[policyRevision]*policy.Policy, len(documents))}
	bySet := map[string][]*policy.Policy{}
	for _, d := range documents {
		key := policyRevision{name: d.ID, rev: d.Rev}
		var p *policy.Policy
		if old != nil {
			p = old.decoded[key]
		}
		if p == nil {
			if p, err = policy.Decode(d, time.LoadLocation); err != nil {
				c.logger.Error("an invalid stored policy refuses all access to its resources: correct or delete it", "realm", r, "policy", d.ID, "err", err)
			}
		}
		sets.decoded[key] = p
		bySet[p.Set] = append(bySet[p.Set], p)
	}
	for _, d := range append(declared, policy.Stock(realm.KindPolicySet, r)) {
		if sets.byName[d.ID] == nil {
			sets.byName[d.ID] = policy.NewSet(append(bySet[d.ID], bySet[""]...)) // a policy that names no set is invalid, and could belong to any
		}
	}
	return sets, nil
}

// ChooseAdvice returns the first of the advices that a login in the realm can satisfy, or the zero value.
func (c *Catalog) ChooseAdvice(ctx context.Context, r realm.Name, advices []policy.Advice) (policy.Advice, error) {
	for _, advice := range advices {
		if advice.IsFutile {
			continue
		}
		login := journey.StartRequest{Realm: r}
		switch advice.Name {
		case policy.SessionAdvice:
			return advice, nil
		case policy.JourneyAdvice:
			login.Tree = strings.TrimPrefix(advice.Value, string(r)+":")
		case policy.LevelAdvice:
			level, _ := strconv.Atoi(advice.Value) // the evaluator has formatted it
			login.Goal = &journey.Goal{Level: level, ByLevel: true}
		default:
			continue
		}
		_, err := c.PlanForRequest(ctx, &login)
		if _, isOutage := errors.AsType[*unavailable.Error](err); err == nil || isOutage {
			return advice, err
		}
	}
	return policy.Advice{}, nil
}
