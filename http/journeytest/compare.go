package journeytest

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
)

// diffValues returns a message for each difference between the JSON values got and want, using name
// as the value's path. In objects, only the keys that want contains are compared.
func diffValues(name string, got, want any) []string {
	wantObject, wantIsObject := want.(map[string]any)
	gotObject, gotIsObject := got.(map[string]any)
	if !wantIsObject || !gotIsObject {
		if reflect.DeepEqual(got, want) {
			return nil
		}
		return []string{fmt.Sprintf("%s is %s, expected %s", name, formatValue(got), formatValue(want))}
	}
	var diffs []string
	for _, key := range sortedKeys(wantObject) {
		diffs = append(diffs, diffValues(name+"."+key, gotObject[key], wantObject[key])...)
	}
	return diffs
}

// formatValue formats v as JSON for a failure message, or returns "missing" if v is nil.
func formatValue(v any) string {
	if v == nil {
		return "missing"
	}
	raw, err := json.Marshal(v)
	if err != nil {
		return fmt.Sprint(v)
	}
	return string(raw)
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
