package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"sojourn/cmd/internal/cli/command"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
	"sojourn/internal/textfile"
)

// readSettingsArguments converts the trailing arguments of "realms set" to a JSON object of
// settings. args is either the name of one JSON file or a list of KEY=VALUE pairs.
func readSettingsArguments(env Env, service string, global bool, args []string) ([]byte, error) {
	if _, err := os.Stat(args[0]); len(args) == 1 && (err == nil || !strings.Contains(args[0], "=")) {
		input, err := command.ReadInput(env, args[0], realm.MaxDocumentBytes)
		if errors.Is(err, os.ErrNotExist) {
			return nil, fmt.Errorf("%q is not KEY=VALUE or an existing file: pass KEY=VALUE, a JSON file, or - for standard input", args[0])
		}
		return input, err
	}
	values := map[string]any{}
	for _, arg := range args {
		key, input, ok := strings.Cut(arg, "=")
		if !ok {
			return nil, command.UsageErrorf("%q is not KEY=VALUE: pass either KEY=VALUE pairs or one JSON file", arg)
		}
		setting, err := findSetting(service, global, key)
		if err != nil {
			return nil, err
		}
		value, err := parseSettingValue(setting, input)
		if err != nil {
			return nil, command.UsageErrorf("%s: %w", key, err)
		}
		if earlier, repeated := values[key]; repeated {
			head, wasList := earlier.([]string)
			tail, isList := value.([]string)
			if !wasList || !isList {
				return nil, command.UsageErrorf("%s is set twice: pass it once", key)
			}
			value = slices.Concat(head, tail)
		}
		values[key] = value
	}
	return json.Marshal(values)
}

// findSetting returns the definition of the setting key in service. It returns a usage error if the
// key is unknown, or cannot be set at the requested level (global or realm).
func findSetting(service string, global bool, key string) (settings.Setting, error) {
	for _, s := range settings.Reference() {
		switch {
		case s.Document != service:
		case s.Path+"+" == key || s.Path+"-" == key:
			return s, command.UsageErrorf("%s= is not supported: pass the complete value, as in %s=A,B", key, s.Path)
		case s.Path != key:
		case global && !s.Global:
			return s, command.UsageErrorf("%s cannot be set globally: pass a realm, such as /", key)
		case !global && !s.Realm:
			return s, command.UsageErrorf("%s can only be set globally: pass @global as the realm", key)
		default:
			return s, nil
		}
	}
	advice := suggestSetting(service, key)
	if advice == "" {
		advice = `; "sojourn config reference settings" lists all settings`
	}
	return settings.Setting{}, command.UsageErrorf("%s has no setting %q%s", service, key, advice)
}

// parseSettingValue converts input to the JSON type of the setting's default value. Ranges and
// allowed values are left to the server to validate.
func parseSettingValue(s settings.Setting, input string) (any, error) {
	if input == "null" {
		return json.RawMessage(input), nil
	}
	var defaultValue any
	if err := json.Unmarshal(s.Default, &defaultValue); err != nil {
		return nil, fmt.Errorf("read the default: %w", err)
	}
	number, numberErr := strconv.ParseInt(input, 10, 64)
	switch defaultValue.(type) {
	case []any:
		return parseList(input)
	case map[string]any:
		if !strings.HasPrefix(strings.TrimSpace(input), "{") || !json.Valid([]byte(input)) {
			return nil, fmt.Errorf(`%q is not a JSON object: write it as '{"name":"value"}'`, input)
		}
		return json.RawMessage(input), nil
	case bool:
		if flag, err := strconv.ParseBool(input); err == nil {
			return flag, nil
		}
		return nil, fmt.Errorf("%q is not a boolean: use true or false", input)
	case float64:
		switch {
		case numberErr == nil:
			return number, nil
		case s.Unit != 0:
			return parseDurationInUnits(input, s.Unit)
		}
		return nil, fmt.Errorf("%q is not an integer: use digits, or null to reset the setting", input)
	case nil:
		if numberErr == nil {
			return number, nil
		}
	}
	return input, nil
}

// parseDurationInUnits parses a duration such as "30d" and returns it as a count of unit, such as
// minutes. It fails if the duration is negative or not a multiple of unit.
func parseDurationInUnits(input string, unit time.Duration) (int64, error) {
	d, err := textfile.ParseDuration(input)
	if err != nil {
		return 0, err
	}
	if d%unit != 0 || d < 0 {
		return 0, fmt.Errorf("%s cannot be stored: use a positive multiple of %s", input, unit)
	}
	return int64(d / unit), nil
}

// parseList parses a JSON array of strings, or values separated by commas. An LDAP
// distinguished name is one value, despite its commas.
func parseList(input string) ([]string, error) {
	list := []string{}
	input = strings.TrimSpace(input)
	if strings.HasPrefix(input, "[") {
		if json.Unmarshal([]byte(input), &list) != nil {
			return nil, fmt.Errorf(`%q is not a JSON array of strings: write a,b or '["a","b"]'`, input)
		}
		return list, nil
	}
	if regexp.MustCompile(`^[A-Za-z]+=.*, *[A-Za-z]+=`).MatchString(input) {
		return append(list, input), nil
	}
	for item := range strings.SplitSeq(input, ",") {
		if item = strings.TrimSpace(item); item != "" {
			list = append(list, item)
		}
	}
	return list, nil
}
