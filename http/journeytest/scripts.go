package journeytest

import (
	"context"

	"sojourn/actors/callback"
	"sojourn/actors/catalog"
	"sojourn/actors/effect"
	"sojourn/actors/node"
	"sojourn/actors/script"
	"sojourn/actors/script/machine"
	"sojourn/actors/tree"
	"sojourn/internal/realm"
)

// Script is a journey script, compiled together with the library scripts that it may import.
type Script struct {
	ID, Name string
	Library  bool
	// Program is the compiled script. It is nil if the script cannot run in Sojourn, and
	// CompileError then gives the reason.
	Program      *script.Program
	CompileError string
}

// CompileScripts compiles scripts, each of which may import the library scripts among them. The
// result is in the same order.
func CompileScripts(scripts []tree.Script) []Script {
	libraries := map[string]string{}
	for _, s := range scripts {
		if stored := catalog.ScriptDefinition(s); catalog.IsLibrary(stored) {
			libraries[s.Name] = s.Text
		}
	}
	out := make([]Script, len(scripts))
	for i, s := range scripts {
		stored := catalog.ScriptDefinition(s)
		out[i] = Script{ID: s.ID, Name: s.Name, Library: catalog.IsLibrary(stored)}
		var err error
		if out[i].Program, err = script.NewProgram(stored, libraries); err != nil {
			out[i].CompileError = err.Error()
		}
	}
	return out
}

// ScriptInput is the input for running a script outside a journey.
type ScriptInput struct {
	State map[string]any
	// Attributes holds the profile attributes that the script under test sees for the user who is
	// logging in. That user's name is the "username" entry of the node state (State).
	Attributes map[string][]string
	Variables  map[string]string
	// Answers holds the values for the script's input callbacks, in order.
	Answers []string
}

// ScriptOutput is the result of running a script outside a journey.
type ScriptOutput struct {
	script.Result

	RunError string
	Log      []string
}

// DescribeCallbacks returns a readable description of the callbacks that the script sent.
func (o ScriptOutput) DescribeCallbacks() string { return reply{callbacks: o.Callbacks}.String() }

// Run runs the script in a sandbox and answers its callbacks from in.Answers. It stops when the
// script fails, asks for no more input, or asks for more answers than remain.
func (s Script) Run(ctx context.Context, in ScriptInput) (ScriptOutput, error) {
	f := File{Realm: realm.Root, variables: in.Variables, users: map[string]userSpec{}}
	if name, ok := in.State[node.KeyUsername].(string); ok {
		user := userSpec{}
		for attribute, values := range in.Attributes {
			user[attribute] = values
		}
		f.users[name] = user
	}
	sb, err := newSandbox(&f, &Case{}, documentStore{}, nil, machine.DefaultLimits().Run)
	if err != nil {
		return ScriptOutput{}, err
	}
	world := script.Input{Realm: string(f.Realm), Shared: in.State, Now: sb.now, ResumeURI: "https://login.example.com/?suspendedId=1"}
	once := effect.Invocation{Expires: sb.now}
	for {
		result, err := sb.runner.Run(ctx, once, f.Realm, node.RunScript{Program: s.Program, Input: world})
		if err != nil {
			return ScriptOutput{}, err
		}
		scripted, _ := result.(node.ScriptResult)
		out := ScriptOutput{Result: scripted.Result, Log: sb.logLines()}
		if scripted.Err != nil {
			out.RunError = scripted.Err.Error()
			return out, nil
		}
		inputs := 0
		for _, c := range out.Callbacks {
			if c.Interactive() {
				inputs++
			}
		}
		if inputs == 0 || len(in.Answers) < inputs {
			return out, nil
		}
		var current step
		for _, value := range in.Answers[:inputs] {
			current.answers = append(current.answers, answer{literal: value})
		}
		in.Answers = in.Answers[inputs:]
		var answers []callback.Answer
		if answers, out.RunError, err = current.buildAnswers(nil, out.Callbacks); err != nil || out.RunError != "" {
			return out, err
		}
		world.Shared, world.Transient, world.Secure = out.Shared, out.Transient, out.Secure
		world.SentCallbacks, world.Answers = out.Callbacks, answers
		once.Step++
	}
}
