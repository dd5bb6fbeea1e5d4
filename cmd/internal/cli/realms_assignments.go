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
	"sojourn/cmd/internal/textfile"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

// readSettingsArguments returns the JSON object that the last arguments of "realms set"
// stand for: either one file, or KEY=VALUE pairs.
func readSettingsArguments(env Env, service string, global bool, args []string) ([]byte, error) {
	if _, err := os.Stat(args[0]); len(args) == 1 && (err == nil || !strings.Contains(args[0], "=")) {
		text, err := command.ReadInput(env, args[0], realm.MaxDocumentBytes)
		if errors.Is(err, os.ErrNotExist) {
			return nil, fmt.Errorf("%q is not KEY=VALUE or an existing file: pass KEY=VALUE, a JSON file, or - for standard input", args[0])
		}
		return text, err
	}
	values := map[string]any{}
	for _, arg := range args {
		key, text, ok := strings.Cut(arg, "=")
		if !ok {
			return nil, command.Misuse("%q is not KEY=VALUE: pass either KEY=VALUE pairs or one JSON file", arg)
		}
		setting, err := findSetting(service, global, key)
		if err != nil {
			return nil, err
		}
		value, err := parseSettingValue(setting, text)
		if err != nil {
			return nil, command.Misuse("%s: %w", key, err)
		}
		if earlier, repeated := values[key]; repeated {
			head, wasList := earlier.([]string)
			tail, isList := value.([]string)
			if !wasList || !isList {
				return nil, command.Misuse("%s is set twice: pass it once", key)
			}
			value = slices.Concat(head, tail)
		}
		values[key] = value
	}
	return json.Marshal(values)
}

// findSetting returns the definition of a setting that can be set in a realm, or globally.
func findSetting(service string, global bool, key string) (settings.Setting, error) {
	for _, s := range settings.Reference() {
		switch {
		case s.Document != service:
		case s.Path+"+" == key || s.Path+"-" == key:
			return s, command.Misuse("%s= is not supported: pass the complete value, as in %s=A,B", key, s.Path)
		case s.Path != key:
		case global && !s.Global:
			return s, command.Misuse("%s cannot be set globally: pass a realm, such as /", key)
		case !global && !s.Realm:
			return s, command.Misuse("%s can only be set globally: pass @global as the realm", key)
		default:
			return s, nil
		}
	}
	advice := proposal(service, key)
	if advice == "" {
		advice = `; "sojourn config reference settings" lists all settings`
	}
	return settings.Setting{}, command.Misuse("%s has no setting %q%s", service, key, advice)
}

// parseSettingValue converts text to the JSON type of the setting's default. The server
// checks ranges and choices.
func parseSettingValue(s settings.Setting, text string) (any, error) {
	if text == "null" {
		return json.RawMessage(text), nil
	}
	var preset any
	if err := json.Unmarshal(s.Default, &preset); err != nil {
		return nil, fmt.Errorf("read the default: %w", err)
	}
	number, numberErr := strconv.ParseInt(text, 10, 64)
	switch preset.(type) {
	case []any:
		return parseList(text)
	case map[string]any:
		if !strings.HasPrefix(strings.TrimSpace(text), "{") || !json.Valid([]byte(text)) {
			return nil, fmt.Errorf(`%q is not a JSON object: write it as '{"name":"value"}'`, text)
		}
		return json.RawMessage(text), nil
	case bool:
		if flag, err := strconv.ParseBool(text); err == nil {
			return flag, nil
		}
		return nil, fmt.Errorf("%q is not a boolean: use true or false", text)
	case float64:
		switch {
		case numberErr == nil:
			return number, nil
		case s.Unit != 0:
			return countUnits(text, s.Unit)
		}
		return nil, fmt.Errorf("%q is not an integer: use digits, or null to reset the setting", text)
	case nil:
		if numberErr == nil {
			return number, nil
		}
	}
	return text, nil
}

// countUnits converts a duration such as 30d to the seconds or minutes that a setting counts in.
func countUnits(text string, unit time.Duration) (int64, error) {
	d, err := textfile.ParseDuration(text)
	if err != nil {
		return 0, err
	}
	if d%unit != 0 || d < 0 {
		return 0, fmt.Errorf("%s cannot be stored: use a positive multiple of %s", text, unit)
	}
	return int64(d / unit), nil
}

// parseList parses a JSON array of strings, or values separated by commas. An LDAP
// distinguished name is one value, despite its commas.
func parseList(text string) ([]string, error) {
	list := []string{}
	text = strings.TrimSpace(text)
	if strings.HasPrefix(text, "[") {
		if json.Unmarshal([]byte(text), &list) != nil {
			return nil, fmt.Errorf(`%q is not a JSON array of strings: write a,b or '["a","b"]'`, text)
		}
		return list, nil
	}
	if regexp.MustCompile(`^[A-Za-z]+=.*, *[A-Za-z]+=`).MatchString(text) {
		return append(list, text), nil
	}
	for item := range strings.SplitSeq(text, ",") {
		if item = strings.TrimSpace(item); item != "" {
			list = append(list, item)
		}
	}
	return list, nil
}
