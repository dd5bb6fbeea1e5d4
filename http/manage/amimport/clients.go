package amimport

import "sojourn/internal/realm/settings"

// regroupClient moves the attributes of an OAuth client into their groups, which PingAM 5.0 and OpenAM do not have.
func regroupClient(body object) {
	for _, name := range sortedKeys(body) {
		group, isKnown := settings.GroupOfClientAttribute(name)
		value := valueAt(body, name)
		if _, isGroup := value.(object); isGroup && !isKnown {
			continue
		}
		delete(body, name)
		if value != nil {
			setIfAbsent(body, group, name, value)
		}
	}
}

func setIfAbsent(body object, group, name string, value any) {
	if body[group] == nil {
		body[group] = object{}
	}
	if fields, isObject := body[group].(object); isObject && valueAt(fields, name) == nil {
		fields[name] = value
	}
}
