package users

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// devices are what the API knows of a kind of devices.
type devices struct {
	kind factor.Kind
	// id and name are the members by which a device is found, and called by its user.
	id, name string
	// shown are the members that are told, with what stands for one that is missing; nothing
	// stands for an empty text. Keys and secrets are not among them.
	shown map[string]string
}

// devicesAt are the devices that a path below a user means.
func devicesAt(path []string) (devices, error) {
	const nothing, never = `""`, `0`
	second := func(kind factor.Kind, more ...string) devices {
		d := devices{kind, "uuid", "deviceName", map[string]string{"uuid": "", "deviceName": nothing, "createdDate": never, "lastAccessDate": never}}
		for _, member := range more {
			d.shown[member] = nothing
		}
		return d
	}
	switch strings.Join(path[1:min(len(path), 4)], "/") {
	case wire.Passkey.Path():
		return second(factor.WebAuthn, "credentialId"), nil
	case wire.AuthenticatorApp.Path():
		return second(factor.OATH), nil
	case wire.PushPhone.Path():
		return second(factor.Push), nil
	case wire.BoundApp.Path():
		return second(factor.Bound, "deviceId"), nil
	}
	if path[2] == string(wire.RememberedDevice) {
		return devices{factor.Profiles, factor.ProfileID, factor.ProfileName, map[string]string{
			factor.ProfileID: "", factor.ProfileName: nothing, factor.ProfileMetadata: `{}`, factor.ProfileLocation: "", factor.ProfileLastUsed: never,
		}}, nil
	}
	return devices{}, api.NotFound(strings.Join(path, "/"))
}

// of are the texts of somebody's devices.
func (d devices) of(who identity.Identity) []string { return who.Attributes[string(d.kind)] }

// device is one as it is kept.
type device map[string]json.RawMessage

// read is a device as it is kept, and its id; false for a text that is none.
func (d devices) read(text string) (one device, id string, ok bool) {
	if json.Unmarshal([]byte(text), &one) != nil || json.Unmarshal(one[d.id], &id) != nil || id == "" {
		return nil, "", false
	}
	return one, id, true
}

// show is a device as the API tells of it.
func (d devices) show(one device, id string) (body json.RawMessage, rev string, err error) {
	told := device{}
	for name, missing := range d.shown {
		if value, there := one[name]; there && string(value) != "null" {
			told[name] = value
		} else if missing != "" {
			told[name] = json.RawMessage(missing)
		}
	}
	if d.kind.HasRecoveryCodes() {
		var codes []string
		_ = json.Unmarshal(one["recoveryCodes"], &codes)
		codes = slices.DeleteFunc(codes, func(code string) bool { return strings.Contains(code, " ") }) // the receipt of one that was used
		told["recoveryCodesLeft"] = fmt.Append(nil, len(codes))
	}
	if body, err = amjson.Marshal(told); err != nil {
		return nil, "", err
	}
	rev = wire.Rev(body)
	body, err = api.WithMeta(body, id, rev, nil)
	return body, rev, err
}

// listDevices answers with the devices that can be read.
func (c Config) listDevices(r *api.Request) error {
	d, who, err := c.owner(r, realm.Reader)
	if err != nil {
		return err
	}
	bodies := [][]byte{}
	for _, text := range d.of(who) {
		if one, id, ok := d.read(text); ok {
			body, _, err := d.show(one, id)
			if err != nil {
				return err
			}
			bodies = append(bodies, body)
		}
	}
	return api.WriteList(r, bodies)
}

func (c Config) readDevice(r *api.Request) error {
	d, who, err := c.owner(r, realm.Reader)
	if err != nil {
		return err
	}
	at, one := d.find(who, api.ResourceName(r))
	if at < 0 {
		return identity.ErrNotFound
	}
	body, rev, err := d.show(one, api.ResourceName(r))
	if err != nil {
		return err
	}
	return api.WriteResource(r, body, rev)
}

// find is where a device stands among those of who, -1 for nowhere.
func (d devices) find(who identity.Identity, id string) (at int, found device) {
	for i, text := range d.of(who) {
		if one, own, ok := d.read(text); ok && own == id {
			return i, one
		}
	}
	return -1, nil
}

// owner finds out whose devices a request is about, and which. Where they were is for the owner and
// administrators alone.
func (c Config) owner(r *api.Request, needs realm.Role) (devices, identity.Identity, error) {
	d, err := devicesAt(r.Path)
	if err != nil {
		return d, identity.Identity{}, err
	}
	name, as, err := subject(r, needs)
	if err != nil {
		return d, identity.Identity{}, err
	}
	if as != realm.User && as != realm.Administrator {
		delete(d.shown, factor.ProfileMetadata)
		delete(d.shown, factor.ProfileLocation)
	}
	who, err := c.Store.Identity(r.Context(), r.Realm, name)
	return d, who, err
}

// findRequested returns the device that a request names, its position, and its form in responses. It
// checks the request's precondition.
func (d devices) findRequested(r *api.Request, who identity.Identity) (at int, one device, body json.RawMessage, err error) {
	wanted, err := api.ParsePrecondition(r)
	if err != nil {
		return 0, nil, nil, err
	}
	if at, one = d.find(who, api.ResourceName(r)); at < 0 {
		return 0, nil, nil, identity.ErrNotFound
	}
	body, rev, err := d.show(one, api.ResourceName(r))
	if err == nil && !api.MatchesRevision(wanted, rev) {
		err = realm.ErrConflict
	}
	return at, one, body, err
}

// changeDevice changes a device, or removes it if change returns nil, and responds with the device.
func (c Config) changeDevice(r *api.Request, needs realm.Role, change func(one device) device) error {
	d, err := devicesAt(r.Path)
	if err != nil {
		return err
	}
	var answer json.RawMessage
	err = c.edit(r, needs, func(who identity.Identity) (map[string][]string, error) {
		at, one, body, err := d.findRequested(r, who)
		if err != nil {
			return nil, err
		}
		next := change(maps.Clone(one))
		all := slices.Clone(d.of(who))
		if next == nil {
			answer = body
			return d.without(who, slices.Delete(all, at, at+1)), nil
		}
		text, err := amjson.Marshal(next)
		if err != nil {
			return nil, err
		}
		all[at] = string(text)
		answer, _, err = d.show(next, api.ResourceName(r))
		return map[string][]string{string(d.kind): all}, err
	})
	if err != nil {
		return err
	}
	return r.WriteOK(append(r.Buf[:0], answer...))
}

// without are the attributes of a user who has left some devices: as in AM, who opted out is
// asked again.
func (d devices) without(who identity.Identity, left []string) map[string][]string {
	changed := map[string][]string{}
	if len(left) < len(d.of(who)) {
		changed[string(d.kind)] = left
	}
	if choice := d.kind.ChoiceAttribute(); d.kind.HasRecoveryCodes() && len(who.Attributes[choice]) > 0 {
		changed[choice] = nil
	}
	return changed
}

// renameDevice takes the name of a device, and leaves all else that clients send with it.
func (c Config) renameDevice(r *api.Request) error {
	d, err := devicesAt(r.Path)
	if err != nil {
		return err
	}
	body, err := r.Body()
	if err != nil {
		return err
	}
	text, err := wire.Member(body, d.name)
	if err != nil {
		return err
	}
	if strings.TrimSpace(text) == "" {
		return api.BadRequest(d.name + " is required")
	}
	name, err := amjson.Marshal(factor.NormalizeName(text))
	if err != nil {
		return err
	}
	return c.changeDevice(r, realm.Administrator, func(one device) device {
		one[d.name] = name
		return one
	})
}

func (c Config) removeDevice(r *api.Request) error {
	if err := c.requireStrongestLogin(r, realm.Support); err != nil {
		return err
	}
	return c.changeDevice(r, realm.Support, func(device) device { return nil })
}

// recoveryCodes replaces the account's recovery codes, whichever of its devices the request names. The
// response is the only place where the new codes are shown.
func (c Config) recoveryCodes(r *api.Request) error {
	if err := c.requireStrongestLogin(r, realm.Administrator); err != nil {
		return err
	}
	d, err := devicesAt(r.Path)
	if err != nil || !d.kind.HasRecoveryCodes() {
		return cmp.Or(err, error(api.Error{Status: http.StatusNotImplemented, Message: "These devices have no recovery codes"}))
	}
	var codes []string
	err = c.edit(r, realm.Administrator, func(who identity.Identity) (changed map[string][]string, err error) {
		if _, _, _, err := d.findRequested(r, who); err != nil {
			return nil, err
		}
		codes, changed, err = factor.ReplaceRecoveryCodes(who, c.Rand)
		return changed, err
	})
	if err != nil {
		return err
	}
	return api.WriteJSON(r, wire.RecoveryCodes{Codes: codes})
}

// checkOptOut tells whether the user does without such a device.
func (c Config) checkOptOut(r *api.Request) error {
	d, who, err := c.owner(r, realm.Administrator)
	if err != nil {
		return err
	}
	return r.WriteOK(fmt.Appendf(r.Buf[:0], `{"result":%t}`, slices.Contains(who.Attributes[d.kind.ChoiceAttribute()], factor.Declined)))
}

// optOut has a user do without such a device, or not.
func (c Config) optOut(r *api.Request) error {
	if err := c.requireStrongestLogin(r, realm.Administrator); err != nil {
		return err
	}
	d, err := devicesAt(r.Path)
	if err != nil {
		return err
	}
	body, err := r.Body()
	if err != nil {
		return err
	}
	var wanted struct{ Value *bool }
	if json.Unmarshal(body, &wanted) != nil || wanted.Value == nil {
		return api.BadRequest(`The body must be {"value":true} or {"value":false}`)
	}
	if !d.kind.HasRecoveryCodes() {
		return api.Error{Status: http.StatusNotImplemented, Message: "Users cannot opt out of this type of device"}
	}
	value := factor.Chosen
	if *wanted.Value {
		value = factor.Declined
	}
	err = c.edit(r, realm.Administrator, func(identity.Identity) (map[string][]string, error) {
		return map[string][]string{d.kind.ChoiceAttribute(): {value}}, nil
	})
	if err != nil {
		return err
	}
	return r.WriteOK(append(r.Buf[:0], `{}`...))
}

// resetDevices removes all devices of a kind.
func (c Config) resetDevices(r *api.Request) error {
	if err := c.requireStrongestLogin(r, realm.Administrator); err != nil {
		return err
	}
	d, err := devicesAt(r.Path)
	if err != nil {
		return err
	}
	err = c.edit(r, realm.Administrator, func(who identity.Identity) (map[string][]string, error) { return d.without(who, nil), nil })
	if err != nil {
		return err
	}
	return r.WriteOK(append(r.Buf[:0], `{"result":true}`...))
}
