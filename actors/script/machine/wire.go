package machine

import (
	"cmp"
	"encoding/json"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/script"
)

// What goes into a machine and comes out of it, as JSON: prelude/run.js is the other end.

type wireCallback struct {
	Type   string   `json:"type"`
	Output [][2]any `json:"output"`
	Input  [][2]any `json:"input"`
	Values []any    `json:"values,omitempty"`
}

func encode(w *script.World, p *script.Program) (string, error) {
	callbacks := make([]wireCallback, 0, len(w.Answers))
	for i, answer := range w.Answers {
		one := wireCallback{Type: string(answer.Type), Values: answer.Values, Output: [][2]any{}, Input: [][2]any{}}
		if i < len(w.Asked) {
			one.Output, one.Input = pairs(w.Asked[i].Output), pairs(w.Asked[i].Input)
		}
		callbacks = append(callbacks, one)
	}
	libraries := map[string]string{}
	for name, text := range p.Libraries {
		libraries[name] = readable(text, p.Next)
	}
	raw, err := json.Marshal(map[string]any{
		"name": p.Name, "logger": "scripts." + cmp.Or(p.Context, script.Decision) + "." + w.Script + ".(" + p.Name + ")", "next": p.Next, "libraries": libraries, "realm": w.Realm, "cookie": w.Cookie,
		"shared": filled(w.Shared), "transient": filled(w.Transient), "secure": filled(w.Secure), "inputs": w.Inputs,
		"callbacks": callbacks, "headers": filled(w.Headers), "parameters": filled(w.Parameters), "cookies": filled(w.Cookies),
		"session": w.Session, "settings": w.Settings, "resumed": w.Resumed, "journey": w.Journey, "locales": w.Locales, "resumeURI": w.ResumeURI, "now": w.Now.UnixMilli(), "configures": w.Configures, "device": w.Device, "claims": w.Claims, "profile": w.Profile,
	})
	if err != nil {
		return "", &script.Error{Text: "the state cannot be encoded as JSON: " + err.Error()}
	}
	return string(raw), nil
}

func pairs(entries []callback.Entry) [][2]any {
	out := make([][2]any, len(entries))
	for i, e := range entries {
		out[i] = [2]any{e.Name, e.Value}
	}
	return out
}

func entries(pairs [][2]any) []callback.Entry {
	var all []callback.Entry
	for _, pair := range pairs {
		name, _ := pair[0].(string)
		all = append(all, callback.Entry{Name: name, Value: pair[1]})
	}
	return all
}

// filled is a map that is never null.
func filled[V any](m map[string]V) map[string]V {
	if m == nil {
		return map[string]V{}
	}
	return m
}

func decode(p *script.Program, text string) (script.Result, error) {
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
	if err := json.Unmarshal([]byte(text), &out); err != nil {
		return script.Result{}, &script.Error{Script: p.Name, Text: "cannot decode the script's result: " + err.Error()}
	}
	r := script.Result{
		Shared: out.Shared, Transient: out.Transient, Secure: out.Secure,
		Header: out.Header, Description: out.Description, Stage: out.Stage, ErrorMessage: out.Error, LockoutMessage: out.Lockout,
		Properties: out.Properties, User: out.User, UniversalID: out.UniversalID, MaxSession: minutes(out.MaxSession), MaxIdle: minutes(out.MaxIdle),
	}
	switch {
	case out.Claims != nil:
		r.Claims, r.Outcome = out.Claims, out.Outcome
	case out.Config != nil:
		r.Config = out.Config
	case out.Suspend != nil:
		r.Suspend = &script.Suspend{Message: *out.Suspend, For: minutes(out.Minutes)}
	case len(out.Callbacks) > 0:
		for _, c := range out.Callbacks {
			r.Callbacks = append(r.Callbacks, callback.Callback{Type: callback.Type(c.Type), Output: entries(c.Output), Input: entries(c.Input)})
		}
	default:
		r.Outcome = out.Outcome
	}
	return r, nil
}

// minutes is a number of them, up to some two hundred years.
func minutes(n float64) time.Duration {
	return time.Duration(min(max(n, 0), 1e8) * float64(time.Minute))
}
