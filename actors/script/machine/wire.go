package machine

import (
	"cmp"
	"encoding/json"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/script"
)

// This file converts a script's input and output to and from JSON. The JavaScript side is in
// prelude/run.js.

type wireCallback struct {
	Type   string   `json:"type"`
	Output [][2]any `json:"output"`
	Input  [][2]any `json:"input"`
	Values []any    `json:"values,omitempty"`
}

// encodeInput returns a script's input, name and libraries as the JSON that the JavaScript side of
// the engine reads before the script runs.
func encodeInput(input *script.Input, p *script.Program) (string, error) {
	callbacks := make([]wireCallback, 0, len(input.Answers))
	for i, answer := range input.Answers {
		cb := wireCallback{Type: string(answer.Type), Values: answer.Values, Output: [][2]any{}, Input: [][2]any{}}
		if i < len(input.SentCallbacks) {
			cb.Output, cb.Input = entriesToPairs(input.SentCallbacks[i].Output), entriesToPairs(input.SentCallbacks[i].Input)
		}
		callbacks = append(callbacks, cb)
	}
	libraries := map[string]string{}
	for name, src := range p.Libraries {
		libraries[name] = translateRhino(src, p.Next)
	}
	raw, err := json.Marshal(map[string]any{
		"name": p.Name, "logger": "scripts." + cmp.Or(p.Context, script.DecisionContext) + "." + input.ScriptID + ".(" + p.Name + ")", "next": p.Next, "libraries": libraries, "realm": input.Realm, "cookie": input.CookieName,
		"shared": nonNilMap(input.Shared), "transient": nonNilMap(input.Transient), "secure": nonNilMap(input.Secure), "inputs": input.VisibleKeys,
		"callbacks": callbacks, "headers": nonNilMap(input.Headers), "parameters": nonNilMap(input.Parameters), "cookies": nonNilMap(input.Cookies),
		"session": input.Session, "settings": input.NodeSettings, "resumed": input.Resumed, "journey": input.Journey, "locales": input.Locales, "resumeURI": input.ResumeURI, "now": input.Now.UnixMilli(), "configures": input.IsConfigProvider, "device": input.IsDeviceMatch, "claims": input.Claims, "profile": input.Profile,
	})
	if err != nil {
		return "", &script.Error{Text: "the state cannot be encoded as JSON: " + err.Error()}
	}
	return string(raw), nil
}

// entriesToPairs converts a callback's inputs or outputs to the [name, value] pairs in which
// JavaScript receives them.
func entriesToPairs(entries []callback.Entry) [][2]any {
	out := make([][2]any, len(entries))
	for i, e := range entries {
		out[i] = [2]any{e.Name, e.Value}
	}
	return out
}

// pairsToEntries converts [name, value] pairs from JavaScript to a callback's inputs or outputs.
func pairsToEntries(pairs [][2]any) []callback.Entry {
	var all []callback.Entry
	for _, pair := range pairs {
		name, _ := pair[0].(string)
		all = append(all, callback.Entry{Name: name, Value: pair[1]})
	}
	return all
}

// nonNilMap returns an empty map if m is nil, so that it encodes as {} instead of null.
func nonNilMap[V any](m map[string]V) map[string]V {
	if m == nil {
		return map[string]V{}
	}
	return m
}

// decodeResult converts the JSON output of a script to a script.Result.
func decodeResult(p *script.Program, output string) (script.Result, error) {
	var out struct {
		Outcome                    string
		Config                     json.RawMessage
		Claims                     map[string]json.RawMessage
		Callbacks                  []wireCallback
		Suspend                    *string
		Minutes                    float64
		Shared, Transient, Secure  map[string]any
		Header, Description, Stage string
		Error, Lockout             string
		Properties                 map[string]string
		User, UniversalID          string
		MaxSession, MaxIdle        float64
	}
	if err := json.Unmarshal([]byte(output), &out); err != nil {
		return script.Result{}, &script.Error{Script: p.Name, Text: "cannot decode the script's result: " + err.Error()}
	}
	r := script.Result{
		Shared: out.Shared, Transient: out.Transient, Secure: out.Secure,
		Header: out.Header, Description: out.Description, Stage: out.Stage, ErrorMessage: out.Error, LockoutMessage: out.Lockout,
		Properties: out.Properties, User: out.User, UniversalID: out.UniversalID, MaxSession: minutesToDuration(out.MaxSession), MaxIdle: minutesToDuration(out.MaxIdle),
	}
	switch {
	case out.Claims != nil:
		r.Claims, r.Outcome = out.Claims, out.Outcome
	case out.Config != nil:
		r.Config = out.Config
	case out.Suspend != nil:
		r.Suspend = &script.Suspend{Message: *out.Suspend, For: minutesToDuration(out.Minutes)}
	case len(out.Callbacks) > 0:
		for _, c := range out.Callbacks {
			r.Callbacks = append(r.Callbacks, callback.Callback{Type: callback.Type(c.Type), Output: pairsToEntries(c.Output), Input: pairsToEntries(c.Input)})
		}
	default:
		r.Outcome = out.Outcome
	}
	return r, nil
}

// minutesToDuration converts n minutes to a Duration, clamped to between zero and about 200 years
// to avoid overflow.
func minutesToDuration(n float64) time.Duration {
	return time.Duration(min(max(n, 0), 1e8) * float64(time.Minute))
}
