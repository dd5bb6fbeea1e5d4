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

// Limits for one run of a script.
const (
	maxHostCalls      = 64
	maxLogLines       = 100             // log messages that one script may write
	maxLogLineBytes   = 2000            // longer log messages are truncated
	saveResultTimeout = 5 * time.Second // time limit for saving a call's result in the store
)

// scriptHost implements script.Host for one execution of a script. It performs the script's calls
// and records their results, or returns the recorded results during a replay.
type scriptHost struct {
	scripts      *Scripts
	runner       *Runner
	ctx          context.Context //nolint:containedctx // a scriptHost lives for only one call of runWithReplay
	invocation   Invocation
	realm        realm.Name
	program      *script.Program
	inMemoryOnly bool // true if the replay log is never saved in the store
	mapsProfile  bool // true if the script maps an identity provider's claims

	replayLog   replayLog
	nextCall    int    // index in replayLog.Calls of the script's next call
	seq         uint64 // sequence number of the stored replay log, for compare-and-set
	loggedLines int
}

func (h *scriptHost) scriptError(msg string) error {
	return &script.Error{Script: h.program.Name, Text: msg}
}

// callOrReplay returns the recorded result of the script's next call, or else runs perform and
// records its result. If durable is set, the replay log is saved in the store before and after the
// call. perform's argument is true if an earlier run started the call but recorded no result.
func callOrReplay[T any](h *scriptHost, op string, arguments any, durable bool, perform func(interrupted bool) (T, error)) (value T, err error) {
	argsHash, err := hashArguments(arguments)
	if err != nil {
		return value, h.scriptError("the call's arguments cannot be encoded as JSON: " + err.Error())
	}
	index := h.nextCall
	h.nextCall++
	interrupted := index < len(h.replayLog.Calls)
	if interrupted {
		entry := h.replayLog.Calls[index]
		if entry.Op != op || entry.ArgsHash != argsHash {
			return value, h.scriptError(fmt.Sprintf("the script made a different call when it was run again: call %d was %s", index+1, entry.Op))
		}
		if entry.Done {
			return recordedResult[T](entry)
		}
	} else {
		if index == maxHostCalls {
			return value, h.scriptError(fmt.Sprintf("exceeded the limit of %d calls", maxHostCalls))
		}
		h.replayLog.Calls = append(h.replayLog.Calls, recordedCall{Op: op, ArgsHash: argsHash})
		if durable {
			if err := h.saveReplayLog(h.ctx); err != nil {
				return value, err
			}
		}
	}
	value, err = perform(interrupted)
	return value, h.recordResult(index, durable, value, err)
}

// recordedResult returns the value or the exception with which a recorded call completed.
func recordedResult[T any](entry recordedCall) (value T, err error) {
	if entry.Exception != nil {
		return value, entry.Exception
	}
	return value, json.Unmarshal(entry.Value, &value)
}

// recordResult adds a call's result or exception to the replay log, and saves the log if durable is
// set. Errors that the script cannot catch are not recorded, so a retry repeats the call.
func (h *scriptHost) recordResult(index int, durable bool, value any, err error) error {
	entry := &h.replayLog.Calls[index]
	exception, isException := errors.AsType[*script.Exception](err)
	if err != nil && !isException {
		return err
	}
	raw, encodeErr := json.Marshal(value)
	if encodeErr != nil {
		return h.scriptError("the call's result cannot be encoded as JSON: " + encodeErr.Error())
	}
	entry.Done, entry.Value, entry.Exception = true, raw, exception
	if durable {
		// Store the result of the script's call even if the login request was canceled, so that a
		// retry of the step reuses it and does not repeat the call.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(h.ctx), saveResultTimeout)
		defer cancel()
		if saveErr := h.saveReplayLog(ctx); saveErr != nil {
			return saveErr
		}
	}
	return err
}

// SendRequest sends a script's HTTP request, or replays its recorded response. If an earlier run
// lost the response, the request is repeated only if its method is safe. Otherwise the script
// receives status 502, as it does for a connection failure.
func (h *scriptHost) SendRequest(r script.Request) (script.Response, error) {
	id := h.invocation.idempotencyKey("call", fmt.Sprint(h.nextCall))
	sent := r
	sent.Headers = map[string][]string{"X-ForgeRock-TransactionId": {fmt.Sprintf("%x", id[:])}}
	maps.Copy(sent.Headers, r.Headers)
	resp, err := callOrReplay(h, "http", r, true, func(interrupted bool) (resp script.Response, err error) {
		if interrupted && !isSafeMethod(r.Method) {
			err = errResponseLost
		} else {
			resp, err = h.scripts.config.SendRequest(context.WithoutCancel(h.ctx), sent)
		}
		if _, scriptErr := errors.AsType[*script.Error](err); scriptErr {
			return resp, err
		}
		if err != nil {
			h.scripts.config.Log.Warn("HTTP request from a script failed", "realm", h.realm, "script", h.program.Name, "err", err)
			resp = script.Response{Status: http.StatusBadGateway, Headers: map[string][]string{}}
		}
		resp.ReceivedAt = h.scripts.config.Now().UnixMilli()
		return resp, nil
	})
	if scriptErr, ok := errors.AsType[*script.Error](err); ok && scriptErr.Script == "" {
		return resp, h.scriptError(scriptErr.Text)
	}
	return resp, err
}

// errResponseLost means that an earlier attempt may have sent a request with side effects, but did
// not record the response.
var errResponseLost = errors.New("a member stopped before the response was stored, and the request is not safe to repeat")

// toScriptIdentity converts the result of a user store operation for a script. A missing or
// ambiguous user becomes nil, and a rejected change becomes an exception.
func (h *scriptHost) toScriptIdentity(user identity.Identity, err error) (*script.Identity, error) {
	switch {
	case errors.Is(err, identity.ErrNotFound), errors.Is(err, identity.ErrAmbiguous):
		return nil, nil
	case errors.Is(err, identity.ErrEmailTaken):
		return nil, forbiddenException("another user has this email address, and the realm requires unique addresses")
	case errors.Is(err, identity.ErrReadOnly), errors.Is(err, identity.ErrInvalidValue), errors.Is(err, realm.ErrTaken):
		return nil, forbiddenException("the user store rejected the change")
	case err != nil:
		return nil, err
	}
	attributes := map[string][]string{"uid": {user.Name}, "inetUserStatus": {string(identity.Active)}}
	if user.Status != "" {
		attributes["inetUserStatus"] = []string{string(user.Status)}
	}
	maps.Copy(attributes, user.Profile())
	return &script.Identity{Name: user.Name, UniversalID: h.realm.UniversalID(user.Name, h.runner.config.Suffix), Attributes: attributes}, nil
}

// LookupUser returns the user with the given name, or nil if there is no such user.
func (h *scriptHost) LookupUser(name string) (*script.Identity, error) {
	return callOrReplay(h, "identity", name, false, func(bool) (*script.Identity, error) {
		return h.toScriptIdentity(h.runner.config.Users.Lookup(h.ctx, h.realm, name))
	})
}

// SearchUser returns the user whose attribute has the given value, or nil unless exactly one user
// matches.
func (h *scriptHost) SearchUser(attribute, value string) (*script.Identity, error) {
	return callOrReplay(h, "search", [2]string{attribute, value}, false, func(bool) (*script.Identity, error) {
		return h.toScriptIdentity(h.runner.config.Users.Search(h.ctx, h.realm, attribute, value))
	})
}

// UpdateUser replaces attributes of a user on behalf of a script. It throws an exception in the
// script for reserved attributes and for changes that the login may not make.
func (h *scriptHost) UpdateUser(name string, attributes map[string][]string) (*script.Identity, error) {
	change := identity.CompareAndSet{Attributes: attributes}
	if status, ok := attributes["inetUserStatus"]; ok {
		if len(attributes) > 1 || len(status) != 1 || status[0] != string(identity.Active) && status[0] != string(identity.Inactive) {
			return nil, forbiddenException("inetUserStatus must be Active or Inactive, and must be changed separately from other attributes")
		}
		change = identity.CompareAndSet{Status: identity.Status(status[0])}
	}
	for attribute := range attributes {
		if identity.IsSystemAttribute(attribute) || slices.ContainsFunc(reservedAttributes(), func(name string) bool { return strings.EqualFold(attribute, name) }) {
			return nil, forbiddenException("the attribute " + attribute + " cannot be changed by a script")
		}
		if h.mapsProfile && identity.GrantsRole(attribute) {
			return nil, forbiddenException("the attribute " + attribute + " cannot be changed by a mapping script: return the groups in isMemberOf instead")
		}
	}
	return callOrReplay(h, "change", []any{name, attributes}, true, func(bool) (*script.Identity, error) {
		user, err := h.runner.editAccount(h.ctx, h.invocation, h.realm, name, account.Edit{Change: change})
		if journey.IsRefusal(err) {
			return nil, forbiddenException(err.Error())
		}
		updated, err := h.toScriptIdentity(user, err)
		if err == nil && updated == nil {
			err = &script.Exception{Class: "com.sun.identity.idm.IdRepoException", Message: "there is no such user", Code: http.StatusNotFound}
		}
		return updated, err
	})
}

// reservedAttributes returns the names that look like attributes to scripts but are separate fields
// of an identity. Scripts cannot change them.
func reservedAttributes() []string { return []string{"uid", "userName", "userPassword", "_id"} }

// forbiddenException returns an error that is thrown in the script as an IdRepoException with code
// 403.
func forbiddenException(msg string) error {
	return &script.Exception{Class: "com.sun.identity.idm.IdRepoException", Message: msg, Code: http.StatusForbidden}
}

// SendEmail sends an email from a template on behalf of a script. A repeated call uses the same
// message ID, so that the duplicate can be discarded.
func (h *scriptHost) SendEmail(m script.Mail) error {
	inv := h.invocation
	inv.Index += uint32(h.nextCall+1) << 16 //nolint:gosec // nextCall is at most maxHostCalls
	_, err := callOrReplay(h, "mail", m, true, func(bool) (struct{}, error) {
		sent, err := h.runner.sendTemplateEmail(h.ctx, inv, h.realm, node.SendMail{To: m.To, Template: m.Template, Locales: m.Locales, Values: m.Values})
		if err != nil {
			return struct{}{}, err
		}
		if !sent.OK {
			msg := sent.ErrorMessage
			if msg == "" {
				msg = "the email address is invalid"
			}
			return struct{}{}, &script.Exception{Class: "org.forgerock.json.resource.InternalServerErrorException", Message: msg, Code: http.StatusInternalServerError}
		}
		return struct{}{}, nil
	})
	return err
}

// Env returns the value of a variable that the operator has configured for scripts.
func (h *scriptHost) Env(name string) (string, bool) { return h.scripts.config.Variable(name) }

// Secret returns a secret that the operator has configured for scripts. An unknown label throws an
// exception in the script.
func (h *scriptHost) Secret(label string) (string, error) {
	value, ok := h.scripts.config.Secret(label)
	if !ok {
		return "", &script.Exception{Class: "org.forgerock.openam.scripting.api.secrets.ScriptedSecretsException", Message: "Secret id " + label + " not accessible"}
	}
	return value, nil
}

// Log writes a script's message to the server's log, up to maxLogLines. It skips messages while
// recorded calls are being replayed, so that they are not logged twice.
func (h *scriptHost) Log(level, msg string) {
	if h.nextCall < len(h.replayLog.Calls) || h.loggedLines >= maxLogLines {
		return
	}
	h.loggedLines++
	levels := map[string]slog.Level{"debug": slog.LevelDebug, "info": slog.LevelInfo, "warn": slog.LevelWarn, "error": slog.LevelError}
	h.scripts.config.Log.Log(h.ctx, levels[level], "script log message", "realm", h.realm, "script", h.program.Name, "text", msg[:min(len(msg), maxLogLineBytes)])
}
