package journeytest

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
)

// differences says where a value is not as wanted. Of an object only those members are
// looked at that are named.
func differences(name string, got, want any) []string {
	members, ok := want.(map[string]any)
	object, is := got.(map[string]any)
	if !ok || !is {
		if reflect.DeepEqual(got, want) {
			return nil
		}
		return []string{fmt.Sprintf("%s is %s, expected %s", name, written(got), written(want))}
	}
	var all []string
	for _, key := range sorted(members) {
		all = append(all, differences(name+"."+key, object[key], members[key])...)
	}
	return all
}

// written is a value as JSON, or nothing for what is not there.
func written(v any) string {
	if v == nil {
		return "missing"
	}
	raw, err := json.Marshal(v)
	if err != nil {
		return fmt.Sprint(v)
	}
	return string(raw)
}

func sorted[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
