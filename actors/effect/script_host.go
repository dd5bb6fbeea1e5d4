package effect

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/actors/script"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Limits of one visit of a node.
const (
	maxCalls   = 64
	maxLines   = 100             // of a script in the log
	maxLogLine = 2000            // bytes
	noteTime   = 5 * time.Second // to keep what a call has brought
)

// visit is the script.Host of one visit of a node: it makes the calls of the script, or
// gives what they brought when the script was run before.
type visit struct {
	scripts *Scripts
	runner  *Runner
	ctx     context.Context //nolint:containedctx // a visit is one call of run
	once    Once
	realm   realm.Name
	program *script.Program
	brief   bool // nothing of it is kept in the store

	record recorded
	next   int    // the call in record that comes next
	seq    uint64 // of the record in the store
	lines  int
}

func (v *visit) fault(text string) error { return &script.Error{Script: v.program.Name, Text: text} }

// do makes a call, unless an earlier run of the script has made it. The store hears of a kept
// one before and after: f is told when it was begun before, and nobody knows what came of it.
func do[T any](v *visit, what string, arguments any, kept bool, f func(again bool) (T, error)) (value T, err error) {
	about, err := about(arguments)
	if err != nil {
		return value, v.fault("the call's arguments cannot be encoded as JSON: " + err.Error())
	}
	at := v.next
	v.next++
	again := at < len(v.record.Calls)
	if again {
		made := v.record.Calls[at]
		if made.What != what || made.About != about {
			return value, v.fault(fmt.Sprintf("the script made a different call when it was run again: call %d was %s", at+1, made.What))
		}
		if made.Done {
			return recalled[T](made)
		}
	} else {
		if at == maxCalls {
			return value, v.fault(fmt.Sprintf("exceeded the limit of %d calls", maxCalls))
		}
		v.record.Calls = append(v.record.Calls, call{What: what, About: about})
		if kept {
			if err := v.keep(v.ctx); err != nil {
				return value, err
			}
		}
	}
	value, err = f(again)
	return value, v.note(at, kept, value, err)
}

func recalled[T any](made call) (value T, err error) {
	if made.Thrown != nil {
		return value, made.Thrown
	}
	return value, json.Unmarshal(made.Value, &value)
}

// note writes down what a call has brought. An error that is not the script's to catch is
// not written: the call is made again.
func (v *visit) note(at int, kept bool, value any, err error) error {
	made := &v.record.Calls[at]
	thrown, caught := errors.AsType[*script.Thrown](err)
	if err != nil && !caught {
		return err
	}
	raw, encodes := json.Marshal(value)
	if encodes != nil {
		return v.fault("the call's result cannot be encoded as JSON: " + encodes.Error())
	}
	made.Done, made.Value, made.Thrown = true, raw, thrown
	if kept {
		// Also when nobody waits for it any more: who asks again must find it.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(v.ctx), noteTime)
		defer cancel()
		if unkept := v.keep(ctx); unkept != nil {
			return unkept
		}
	}
	return err
}

// HTTP asks another server. Where nobody knows the answer it asks again if that changes
// nothing there; else the script is told that it was lost, as of a server that is not there.
func (v *visit) HTTP(r script.Request) (script.Response, error) {
	id := v.once.mark("call", fmt.Sprint(v.next))
	sent := r
	sent.Headers = map[string][]string{"X-ForgeRock-TransactionId": {fmt.Sprintf("%x", id[:])}}
	maps.Copy(sent.Headers, r.Headers)
	got, err := do(v, "http", r, true, func(again bool) (got script.Response, err error) {
		if again && !harmless(r.Method) {
			err = errLost
		} else {
			got, err = v.scripts.config.Call(context.WithoutCancel(v.ctx), sent)
		}
		if _, refused := errors.AsType[*script.Error](err); refused {
			return got, err
		}
		if err != nil {
			v.scripts.config.Log.Warn("HTTP request from a script failed", "realm", v.realm, "script", v.program.Name, "err", err)
			got = script.Response{Status: http.StatusBadGateway, Headers: map[string][]string{}}
		}
		got.At = v.scripts.config.Now().UnixMilli()
		return got, nil
	})
	if refused, ok := errors.AsType[*script.Error](err); ok && refused.Script == "" {
		return got, v.fault(refused.Text)
	}
	return got, err
}

// errLost is a call that may have been carried out.
var errLost = errors.New("a member stopped before the response was stored, and the request is not safe to repeat")

// found is a user as scripts see one.
func (v *visit) found(who identity.Identity, err error) (*script.Identity, error) {
	switch {
	case errors.Is(err, identity.ErrNotFound), errors.Is(err, identity.ErrAmbiguous):
		return nil, nil
	case errors.Is(err, identity.ErrReadOnly), errors.Is(err, identity.ErrInvalidValue):
		return nil, refused("the user store rejected the change")
	case err != nil:
		return nil, err
	}
	attributes := map[string][]string{"uid": {who.Name}, "inetUserStatus": {string(identity.Active)}}
	if who.Status != "" {
		attributes["inetUserStatus"] = []string{string(who.Status)}
	}
	maps.Copy(attributes, who.Profile())
	return &script.Identity{Name: who.Name, UniversalID: v.realm.UniversalID(who.Name, v.runner.config.Suffix), Attributes: attributes}, nil
}

// Identity finds a user by name.
func (v *visit) Identity(name string) (*script.Identity, error) {
	return do(v, "identity", name, false, func(bool) (*script.Identity, error) {
		return v.found(v.runner.config.Users.Lookup(v.ctx, v.realm, name))
	})
}

// Search finds a user by an attribute.
func (v *visit) Search(attribute, value string) (*script.Identity, error) {
	return do(v, "search", [2]string{attribute, value}, false, func(bool) (*script.Identity, error) {
		return v.found(v.runner.config.Users.Search(v.ctx, v.realm, attribute, value))
	})
}

// Change replaces attributes of a user.
func (v *visit) Change(name string, attributes map[string][]string) (*script.Identity, error) {
	change := identity.CompareAndSet{Attributes: attributes}
	if status, ok := attributes["inetUserStatus"]; ok {
		if len(attributes) > 1 || len(status) != 1 || status[0] != string(identity.Active) && status[0] != string(identity.Inactive) {
			return nil, refused("inetUserStatus must be Active or Inactive, and must be changed separately from other attributes")
		}
		change = identity.CompareAndSet{Status: identity.Status(status[0])}
	}
	for attribute := range attributes {
		if identity.IsSystemAttribute(attribute) || slices.ContainsFunc(beside(), func(name string) bool { return strings.EqualFold(attribute, name) }) {
			return nil, refused("the attribute " + attribute + " cannot be changed by a script")
		}
	}
	return do(v, "change", []any{name, attributes}, true, func(bool) (*script.Identity, error) {
		who, err := v.runner.edit(v.ctx, v.once, v.realm, name, account.Edit{Change: change})
		if journey.IsRefusal(err) {
			return nil, refused(err.Error())
		}
		now, err := v.found(who, err)
		if err == nil && now == nil {
			err = &script.Thrown{Class: "com.sun.identity.idm.IdRepoException", Message: "there is no such user", Code: http.StatusNotFound}
		}
		return now, err
	})
}

// beside are what scripts may take for attributes and an identity keeps beside them.
func beside() []string { return []string{"uid", "userName", "userPassword", "_id"} }

func refused(text string) error {
	return &script.Thrown{Class: "com.sun.identity.idm.IdRepoException", Message: text, Code: http.StatusForbidden}
}

// Mail sends one. It has the same id when it is sent again.
func (v *visit) Mail(m script.Mail) error {
	once := v.once
	once.N += uint32(v.next+1) << 16 //nolint:gosec // there are few calls
	_, err := do(v, "mail", m, true, func(bool) (struct{}, error) {
		sent, err := v.runner.sendMail(v.ctx, once, v.realm, node.SendMail{To: m.To, Template: m.Template, Locales: m.Locales, Values: m.Values})
		if err != nil {
			return struct{}{}, err
		}
		if !sent.OK {
			text := sent.Fault
			if text == "" {
				text = "the email address is invalid"
			}
			return struct{}{}, &script.Thrown{Class: "org.forgerock.json.resource.InternalServerErrorException", Message: text, Code: http.StatusInternalServerError}
		}
		return struct{}{}, nil
	})
	return err
}

// Env is a variable that operators set for scripts.
func (v *visit) Env(name string) (string, bool) { return v.scripts.config.Variable(name) }

// Secret is one that operators set for scripts.
func (v *visit) Secret(label string) (string, error) {
	text, ok := v.scripts.config.Secret(label)
	if !ok {
		return "", &script.Thrown{Class: "org.forgerock.openam.scripting.api.secrets.ScriptedSecretsException", Message: "Secret id " + label + " not accessible"}
	}
	return text, nil
}

// Log writes what a script says, once: not again when it is run again.
func (v *visit) Log(level, text string) {
	if v.next < len(v.record.Calls) || v.lines >= maxLines {
		return
	}
	v.lines++
	levels := map[string]slog.Level{"debug": slog.LevelDebug, "info": slog.LevelInfo, "warn": slog.LevelWarn, "error": slog.LevelError}
	v.scripts.config.Log.Log(v.ctx, levels[level], "script log message", "realm", v.realm, "script", v.program.Name, "text", text[:min(len(text), maxLogLine)])
}
