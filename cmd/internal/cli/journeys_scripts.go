package cli

import (
	"context"
	"maps"
	"slices"

	"sojourn/actors/script"
	"sojourn/actors/script/scriptcheck"
	"sojourn/actors/tree"
	"sojourn/http/manage/journeys"
)

// validateExportScripts checks the scripts of the journeys in export and returns their errors by
// script ID. The script of a custom node type (from PingAM's Node Designer) is keyed by the type's
// name. Scripts may load libraries from export or from the realm's scripts in resources, which can
// be nil.
func validateExportScripts(ctx context.Context, export tree.Export, resources *journeys.Resources) (map[string][]*script.Error, error) {
	exported := map[string]tree.Script{}
	for _, j := range export.Journeys {
		maps.Copy(exported, j.AllScripts())
	}
	all := maps.Clone(exported)
	if resources != nil {
		maps.Copy(all, resources.Scripts)
		maps.Copy(all, exported)
	}
	others := slices.Collect(maps.Values(all))
	scriptErrs := map[string][]*script.Error{}
	for id, s := range exported {
		found, err := scriptcheck.NewInProcess().Check(ctx, s, others)
		if err != nil {
			return nil, err
		}
		scriptErrs[id] = found
	}
	return scriptErrs, nil
}
