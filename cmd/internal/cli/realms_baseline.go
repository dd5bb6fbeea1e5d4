package cli

import (
	"context"
	"fmt"

	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/doctor"
	"sojourn/http/client"
	"sojourn/internal/realm"
)

// checkBaselines warns about each realm that has weaker security settings than a new one. It reports
// nothing if it cannot connect, because checkCluster does that.
func checkBaselines(ctx context.Context, member command.Member) (findings []doctor.Finding) {
	_ = member.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
		realms, err := c.Realms(ctx)
		findings = checkBaselineOf(ctx, c, realms)
		return err
	})
	return findings
}

func checkBaselineOf(ctx context.Context, c *client.Client, realms []string) (findings []doctor.Finding) {
	for _, realmPath := range realms {
		inForce, err := c.SettingsInForce(ctx, realmPath)
		if err != nil {
			return append(findings, doctor.BaselineCheckFailed(realmPath, err))
		}
		findings = append(findings, doctor.CheckBaseline(realmPath, inForce)...)
	}
	return findings
}

// warnBelowBaseline reports weak security settings after an import or a restore, whose file may predate
// the baseline. It covers the realm top and its sub-realms, or all realms for client.Global.
func warnBelowBaseline(ctx context.Context, env Env, c *client.Client, top string) {
	name, err := realm.Parse(top)
	if err != nil || top == client.Global {
		name = realm.Root
	}
	realms := []string{string(name)}
	all, _ := c.Realms(ctx) // the administrator of a sub-realm may not list them
	for _, other := range all {
		if other != string(name) && realm.Name(other).IsWithin(name) {
			realms = append(realms, other)
		}
	}
	for _, finding := range checkBaselineOf(ctx, c, realms) {
		fmt.Fprintf(env.Stderr, "warning: %s; %s\n", finding.Message, finding.Remedy)
	}
}
