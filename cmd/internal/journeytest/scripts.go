package journeytest

import (
	"context"

	"sojourn/actors/callback"
	"sojourn/actors/catalog"
	"sojourn/actors/effect"
	"sojourn/actors/node"
	"sojourn/actors/script"
	"sojourn/actors/tree"
	"sojourn/internal/realm"
)

// Script is a script among others that it may ask for.
type Script struct {
	ID, Name string
	Library  bool
	// Program is nil where the script cannot run here, and Fault says why.
	Program *script.Program
	Fault   string
}

// Scripts are what runs of scripts that belong together, in their order.
func Scripts(all []tree.Script) []Script {
	libraries := map[string]string{}
	for _, s := range all {
		if stored := catalog.ScriptDefinition(s); catalog.IsLibrary(stored) {
			libraries[s.Name] = s.Text
		}
	}
	out := make([]Script, len(all))
	for i, s := range all {
		stored := catalog.ScriptDefinition(s)
		out[i] = Script{ID: s.ID, Name: s.Name, Library: catalog.IsLibrary(stored)}
		var err error
		if out[i].Program, err = script.NewProgram(stored, libraries); err != nil {
			out[i].Fault = err.Error()
		}
	}
	return out
}

// Visit is what a script finds when it is run by itself.
type Visit struct {
	State map[string]any
	// Attributes are those of the user whom the state calls username.
	Attributes map[string][]string
	Variables  map[string]string
	// Answers fill in what the script asks, in order.
	Answers []string
}

// Visited is what came of a Visit.
type Visited struct {
	script.Result

	Fault string
	Log   []string
}

// Asks are the result's callbacks, as messages call them.
func (v Visited) Asks() string { return reply{asked: v.Callbacks}.String() }

// Run runs a script until it decides, or asks for more than the visit answers.
func (s Script) Run(ctx context.Context, in Visit) (Visited, error) {
	f := File{Realm: realm.Root, variables: in.Variables, users: map[string]user{}}
	if name, ok := in.State[node.KeyUsername].(string); ok {
		who := user{}
		for attribute, values := range in.Attributes {
			who[attribute] = values
		}
		f.users[name] = who
	}
	w, err := newWorld(&f, &Case{}, documents{}, nil)
	if err != nil {
		return Visited{}, err
	}
	world := script.Input{Realm: string(f.Realm), Shared: in.State, Now: w.now, ResumeURI: "https://login.example.com/?suspendedId=1"}
	once := effect.Invocation{Expires: w.now}
	for {
		result, err := w.runner.Run(ctx, once, f.Realm, node.RunScript{Program: s.Program, World: world})
		if err != nil {
			return Visited{}, err
		}
		ran, _ := result.(node.ScriptResult)
		out := Visited{Result: ran.Result, Log: w.said()}
		if ran.Fault != nil {
			out.Fault = ran.Fault.Error()
			return out, nil
		}
		asks := 0
		for _, c := range out.Callbacks {
			if c.Interactive() {
				asks++
			}
		}
		if asks == 0 || len(in.Answers) < asks {
			return out, nil
		}
		var now step
		for _, text := range in.Answers[:asks] {
			now.answers = append(now.answers, answer{text: text})
		}
		in.Answers = in.Answers[asks:]
		var answers []callback.Answer
		if answers, out.Fault, err = now.fill(nil, out.Callbacks); err != nil || out.Fault != "" {
			return out, err
		}
		world.Shared, world.Transient, world.Secure = out.Shared, out.Transient, out.Secure
		world.SentCallbacks, world.Answers = out.Callbacks, answers
		once.Step++
	}
}
