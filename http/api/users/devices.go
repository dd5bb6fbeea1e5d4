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

// deviceType describes how the API stores and presents one kind of device, such as passkeys or
// authenticator apps.
type deviceType struct {
	kind factor.Kind
	// idField and nameField are the JSON fields that hold a device's ID and its user-chosen name.
	idField, nameField string
	// visibleFields lists the fields of a stored device that API responses may show, which never
	// include keys or secrets. Each field name maps to the JSON value to show if the device lacks
	// the field; "" omits the field instead.
	visibleFields map[string]string
}

// deviceTypeForPath returns the device type for a request path such as {id}/devices/2fa/webauthn,
// or a 404 error.
func deviceTypeForPath(path []string) (deviceType, error) {
	const emptyString, zeroTime = `""`, `0`
	secondFactor := func(kind factor.Kind, extraFields ...string) deviceType {
		d := deviceType{kind, "uuid", "deviceName", map[string]string{"uuid": "", "deviceName": emptyString, "createdDate": zeroTime, "lastAccessDate": zeroTime}}
		for _, field := range extraFields {
			d.visibleFields[field] = emptyString
		}
		return d
	}
	switch strings.Join(path[1:min(len(path), 4)], "/") {
	case wire.Passkey.Path():
		return secondFactor(factor.WebAuthn, "credentialId"), nil
	case wire.AuthenticatorApp.Path():
		return secondFactor(factor.OATH), nil
	case wire.PushPhone.Path():
		return secondFactor(factor.Push), nil
	case wire.BoundApp.Path():
		return secondFactor(factor.Bound, "deviceId"), nil
	}
	if path[2] == string(wire.RememberedDevice) {
		return deviceType{factor.Profiles, factor.ProfileID, factor.ProfileName, map[string]string{
			factor.ProfileID: "", factor.ProfileName: emptyString, factor.ProfileMetadata: `{}`, factor.ProfileLocation: "", factor.ProfileLastUsed: zeroTime,
		}}, nil
	}
	return deviceType{}, api.NotFound(strings.Join(path, "/"))
}

// storedDevices returns the user's devices of this type, each as a JSON string.
func (d deviceType) storedDevices(user identity.Identity) []string {
	return user.Attributes[string(d.kind)]
}

// device is the decoded JSON object of one stored device.
type device map[string]json.RawMessage

// parse decodes a stored device and returns it with its ID. ok is false if raw is not a JSON object
// with an ID.
func (d deviceType) parse(raw string) (dev device, id string, ok bool) {
	if json.Unmarshal([]byte(raw), &dev) != nil || json.Unmarshal(dev[d.idField], &id) != nil || id == "" {
		return nil, "", false
	}
	return dev, id, true
}

// toResource returns the device's JSON representation in the REST API, and its revision. It
// includes only visibleFields and the number of unused recovery codes.
func (d deviceType) toResource(dev device, id string) (body json.RawMessage, rev string, err error) {
	visible := device{}
	for name, fallback := range d.visibleFields {
		if value, ok := dev[name]; ok && string(value) != "null" {
			visible[name] = value
		} else if fallback != "" {
			visible[name] = json.RawMessage(fallback)
		}
	}
	if d.kind.HasRecoveryCodes() {
		var codes []string
		_ = json.Unmarshal(dev["recoveryCodes"], &codes)
		codes = slices.DeleteFunc(codes, func(code string) bool { return strings.Contains(code, " ") }) // an entry with a space records a code that was already used
		visible["recoveryCodesLeft"] = fmt.Append(nil, len(codes))
	}
	if body, err = amjson.Marshal(visible); err != nil {
		return nil, "", err
	}
	rev = wire.Rev(body)
	body, err = api.WithMeta(body, id, rev, nil)
	return body, rev, err
}

// listDevices responds with the user's devices of the requested type, skipping malformed entries.
func (c Config) listDevices(r *api.Request) error {
	d, user, err := c.loadDeviceOwner(r, realm.Reader)
	if err != nil {
		return err
	}
	bodies := [][]byte{}
	for _, raw := range d.storedDevices(user) {
		if dev, id, ok := d.parse(raw); ok {
			body, _, err := d.toResource(dev, id)
			if err != nil {
				return err
			}
			bodies = append(bodies, body)
		}
	}
	return api.WriteList(r, bodies)
}

// readDevice responds with the device whose ID is in the request path.
func (c Config) readDevice(r *api.Request) error {
	d, user, err := c.loadDeviceOwner(r, realm.Reader)
	if err != nil {
		return err
	}
	idx, dev := d.find(user, api.ResourceName(r))
	if idx < 0 {
		return identity.ErrNotFound
	}
	body, rev, err := d.toResource(dev, api.ResourceName(r))
	if err != nil {
		return err
	}
	return api.WriteResource(r, body, rev)
}

// find returns the user's device with the given ID, and its index among the user's stored devices
// of this type. The index is -1 if there is no such device.
func (d deviceType) find(user identity.Identity, id string) (idx int, found device) {
	for i, raw := range d.storedDevices(user) {
		if dev, devID, ok := d.parse(raw); ok && devID == id {
			return i, dev
		}
	}
	for i, raw := range d.storedDevices(user) { // Ping's SDKs identify a bound device by the ID of its key
		var key factor.Key
		if dev, _, ok := d.parse(raw); ok && d.kind == factor.Bound && json.Unmarshal(dev["key"], &key) == nil && key.ID == id {
			return i, dev
		}
	}
	return -1, nil
}

// loadDeviceOwner authorizes the caller, and returns the device type and user in the request path.
// Device locations and metadata are hidden from all callers except the owner and administrators.
func (c Config) loadDeviceOwner(r *api.Request, required realm.Role) (deviceType, identity.Identity, error) {
	d, err := deviceTypeForPath(r.Path)
	if err != nil {
		return d, identity.Identity{}, err
	}
	name, role, err := authorizeTargetUser(r, required)
	if err != nil {
		return d, identity.Identity{}, err
	}
	if role != realm.User && role != realm.Administrator {
		delete(d.visibleFields, factor.ProfileMetadata)
		delete(d.visibleFields, factor.ProfileLocation)
	}
	user, err := c.Service.Identity(r.Context(), r.Realm, name)
	return d, user, err
}

// findRequested returns the device in the request path, with its index and its JSON representation.
// It returns realm.ErrConflict if the request's precondition does not match the device's revision.
func (d deviceType) findRequested(r *api.Request, user identity.Identity) (idx int, dev device, body json.RawMessage, err error) {
	precondition, err := api.ParsePrecondition(r)
	if err != nil {
		return 0, nil, nil, err
	}
	if idx, dev = d.find(user, api.ResourceName(r)); idx < 0 {
		return 0, nil, nil, identity.ErrNotFound
	}
	body, rev, err := d.toResource(dev, api.ResourceName(r))
	if err == nil && !api.MatchesRevision(precondition, rev) {
		err = realm.ErrConflict
	}
	return idx, dev, body, err
}

// changeDevice replaces the device in the request path with the result of change, or removes it if
// change returns nil, and responds with the device.
func (c Config) changeDevice(r *api.Request, required realm.Role, change func(dev device) device) error {
	d, err := deviceTypeForPath(r.Path)
	if err != nil {
		return err
	}
	var resp json.RawMessage
	err = c.editAttributes(r, required, func(user identity.Identity) (map[string][]string, error) {
		idx, dev, body, err := d.findRequested(r, user)
		if err != nil {
			return nil, err
		}
		next := change(maps.Clone(dev))
		encoded := slices.Clone(d.storedDevices(user))
		if next == nil {
			resp = body
			return d.attributesAfterRemoval(user, slices.Delete(encoded, idx, idx+1)), nil
		}
		raw, err := amjson.Marshal(next)
		if err != nil {
			return nil, err
		}
		encoded[idx] = string(raw)
		resp, _, err = d.toResource(next, api.ResourceName(r))
		return map[string][]string{string(d.kind): encoded}, err
	})
	if err != nil {
		return err
	}
	return r.WriteOK(append(r.Buf[:0], resp...))
}

// attributesAfterRemoval returns the changes to a user's attributes that reduce the devices of this
// type to the given remaining ones. As in PingAM, it also clears the user's choice to skip this
// second factor, so that the user is asked to enroll again.
func (d deviceType) attributesAfterRemoval(user identity.Identity, remaining []string) map[string][]string {
	changed := map[string][]string{}
	if len(remaining) < len(d.storedDevices(user)) {
		changed[string(d.kind)] = remaining
	}
	if choice := d.kind.ChoiceAttribute(); d.kind.HasRecoveryCodes() && len(user.Attributes[choice]) > 0 {
		changed[choice] = nil
	}
	return changed
}

// renameDevice sets a device's name from the request body, and ignores all other fields in the
// body.
func (c Config) renameDevice(r *api.Request) error {
	d, err := deviceTypeForPath(r.Path)
	if err != nil {
		return err
	}
	body, err := r.Body()
	if err != nil {
		return err
	}
	newName, err := wire.Member(body, d.nameField)
	if err != nil {
		return err
	}
	if strings.TrimSpace(newName) == "" {
		return api.BadRequest(d.nameField + " is required")
	}
	name, err := amjson.Marshal(factor.NormalizeName(newName))
	if err != nil {
		return err
	}
	return c.changeDevice(r, realm.Administrator, func(dev device) device {
		dev[d.nameField] = name
		return dev
	})
}

// removeDevice deletes the device in the request path. Users who remove their own device need a
// recent login with their strongest authenticator; other callers need at least the support role.
func (c Config) removeDevice(r *api.Request) error {
	if err := c.requireStrongestLogin(r, realm.Support); err != nil {
		return err
	}
	return c.changeDevice(r, realm.Support, func(device) device { return nil })
}

// regenerateRecoveryCodes replaces the account's recovery codes, regardless of which device the
// request names. The new codes are shown only in this response.
func (c Config) regenerateRecoveryCodes(r *api.Request) error {
	if err := c.requireStrongestLogin(r, realm.Administrator); err != nil {
		return err
	}
	d, err := deviceTypeForPath(r.Path)
	if err != nil || !d.kind.HasRecoveryCodes() {
		return cmp.Or(err, error(api.Error{Status: http.StatusNotImplemented, Message: "These devices have no recovery codes"}))
	}
	var codes []string
	err = c.editAttributes(r, realm.Administrator, func(user identity.Identity) (changed map[string][]string, err error) {
		if _, _, _, err := d.findRequested(r, user); err != nil {
			return nil, err
		}
		codes, changed, err = factor.ReplaceRecoveryCodes(user, c.Rand)
		return changed, err
	})
	if err != nil {
		return err
	}
	return api.WriteJSON(r, wire.RecoveryCodes{Codes: codes})
}

// checkOptOut responds with whether the user has opted out of this type of second factor.
func (c Config) checkOptOut(r *api.Request) error {
	d, user, err := c.loadDeviceOwner(r, realm.Administrator)
	if err != nil {
		return err
	}
	return r.WriteOK(fmt.Appendf(r.Buf[:0], `{"result":%t}`, slices.Contains(user.Attributes[d.kind.ChoiceAttribute()], factor.Declined)))
}

// setOptOut records whether the user opts out of this type of second factor.
func (c Config) setOptOut(r *api.Request) error {
	if err := c.requireStrongestLogin(r, realm.Administrator); err != nil {
		return err
	}
	d, err := deviceTypeForPath(r.Path)
	if err != nil {
		return err
	}
	body, err := r.Body()
	if err != nil {
		return err
	}
	var req struct{ Value *bool }
	if json.Unmarshal(body, &req) != nil || req.Value == nil {
		return api.BadRequest(`The body must be {"value":true} or {"value":false}`)
	}
	if !d.kind.HasRecoveryCodes() {
		return api.Error{Status: http.StatusNotImplemented, Message: "Users cannot opt out of this type of device"}
	}
	value := factor.Chosen
	if *req.Value {
		value = factor.Declined
	}
	err = c.editAttributes(r, realm.Administrator, func(identity.Identity) (map[string][]string, error) {
		return map[string][]string{d.kind.ChoiceAttribute(): {value}}, nil
	})
	if err != nil {
		return err
	}
	return r.WriteOK(append(r.Buf[:0], `{}`...))
}

// resetDevices removes all of the user's devices of the requested type.
func (c Config) resetDevices(r *api.Request) error {
	if err := c.requireStrongestLogin(r, realm.Administrator); err != nil {
		return err
	}
	d, err := deviceTypeForPath(r.Path)
	if err != nil {
		return err
	}
	err = c.editAttributes(r, realm.Administrator, func(user identity.Identity) (map[string][]string, error) {
		return d.attributesAfterRemoval(user, nil), nil
	})
	if err != nil {
		return err
	}
	return r.WriteOK(append(r.Buf[:0], `{"result":true}`...))
}
