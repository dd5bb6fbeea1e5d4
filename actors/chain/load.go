package chain

import (
	"errors"
	"fmt"
	"strings"

	"sojourn/actors/tree"
	"sojourn/internal/realm"
)

const modulePrefix = "sojourn/module/"

// ModuleJourney returns the name of the journey that runs only the named module.
func ModuleJourney(module string) string {
	if strings.EqualFold(module, ApplicationModule) {
		module = ApplicationModule
	}
	return modulePrefix + module
}

// ModuleOf is the inverse of ModuleJourney. It returns false for the name of any other journey.
func ModuleOf(journey string) (string, bool) { return strings.CutPrefix(journey, modulePrefix) }

// AllowsModule reports whether a realm lets clients run the named module on its own.
func AllowsModule(s *realm.Settings, module string) bool {
	return s.AllowsModuleLogin || strings.EqualFold(module, ApplicationModule)
}

// ErrUnusable marks a chain or module that has no journey, because it is invalid or lacks a module.
var ErrUnusable = errors.New("cannot run")

// Load returns the journey of the named chain, or of the module that ModuleOf finds in name. The error is
// realm.ErrNoDocument if there is none, wraps ErrUnusable, or comes from get.
func Load(get realm.DocumentGetter, r realm.Name, name string) (tree.Journey, error) {
	if module, isModule := ModuleOf(name); isModule {
		m, err := loadModule(get, r, module)
		if err != nil {
			return tree.Journey{}, err
		}
		j, err := CompileModule(m)
		return j, markUnusable(err)
	}
	d, err := get(realm.KindAuthChain, r, name)
	if err != nil {
		return tree.Journey{}, err
	}
	c, err := Decode(name, d.Body)
	if err != nil {
		return tree.Journey{}, markUnusable(err)
	}
	modules, err := c.LoadModules(get, r)
	if err != nil {
		return tree.Journey{}, err
	}
	j, err := Compile(c, modules)
	return j, markUnusable(err)
}

func markUnusable(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w: %w", ErrUnusable, err)
}

// LoadModules returns the module of each entry. The error wraps ErrUnusable, or comes from get.
func (c Chain) LoadModules(get realm.DocumentGetter, r realm.Name) ([]Module, error) {
	modules := make([]Module, len(c.Entries))
	for i, e := range c.Entries {
		var err error
		if modules[i], err = loadModule(get, r, e.Module); errors.Is(err, realm.ErrNoDocument) {
			modules[i], err = loadModule(get, r, strings.ToLower(e.Module)) // PingAM 7 lists modules in lower case, unlike its chains
			modules[i].Name = e.Module
		}
		if errors.Is(err, realm.ErrNoDocument) {
			err = markUnusable(fmt.Errorf("the realm has no module %q: create it first", e.Module))
		}
		if err != nil {
			return nil, err
		}
	}
	return modules, nil
}

func loadModule(get realm.DocumentGetter, r realm.Name, name string) (Module, error) {
	d, err := get(realm.KindAuthModule, r, name)
	switch {
	case errors.Is(err, realm.ErrNoDocument) && strings.EqualFold(name, ApplicationModule):
		return Module{Name: name, Type: Application}, nil
	case err != nil:
		return Module{}, err
	}
	m, err := DecodeModule(name, d.Body)
	return m, markUnusable(err)
}
