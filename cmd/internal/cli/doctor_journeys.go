package cli

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"sojourn/actors/analysis"
	"sojourn/actors/nodes"
	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/doctor"
	"sojourn/http/client"
	"sojourn/http/manage/journeys"
)

// checkExternalAuthentication is the "sojourn doctor" check for journeys that lack an External Authentication
// node. It reports nothing if the server is unreachable, because checkCluster reports connection errors.
func checkExternalAuthentication(ctx context.Context, member command.Member) (findings []doctor.Finding) {
	_ = member.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
		realms, err := c.Realms(ctx)
		if err == nil {
			findings = doctor.CheckExternalAuthentication(findUndeclaredAuthentication(ctx, c, realms))
		}
		return err
	})
	return findings
}

// findUndeclaredAuthentication lists the stored journeys that need an External Authentication node, with their realms.
func findUndeclaredAuthentication(ctx context.Context, c *client.Client, realms []string) ([]string, error) {
	var found []string
	types := nodes.Builtin()
	isUndeclared := func(f analysis.Finding) bool { return f.NeedsDeclaration }
	for _, realmName := range slices.Sorted(slices.Values(realms)) {
		set, err := journeys.FetchSet(ctx, c, realmName)
		if err != nil {
			return nil, fmt.Errorf("realm %s: %w", realmName, err)
		}
		for _, name := range slices.Sorted(maps.Keys(set.Trees)) {
			if slices.ContainsFunc(analysis.Analyze(set, nil, name, types), isUndeclared) {
				found = append(found, fmt.Sprintf("%q in %s", name, realmName))
			}
		}
	}
	return found, nil
}
