package actors

import (
	"fmt"
	"runtime/debug"

	"github.com/asynkron/protoactor-go/actor"
)

// supervisor restarts a journey's actor after every panic. protoactor's default strategy stops an
// actor after ten restarts, which would leave the requests in its mailbox without a reply.
type supervisor struct{}

// panicInfo describes a panic. It omits the panic's value, which may contain a password.
type panicInfo struct {
	valueType string
	stack     string
}

// HandleFailure restarts a login's actor after a panic, and attaches the panic's type and stack to
// the message that caused it. protoactor calls it on the actor's goroutine while recovering, so the
// stack still shows where the panic occurred.
func (supervisor) HandleFailure(_ *actor.ActorSystem, parent actor.Supervisor, child *actor.PID, _ *actor.RestartStatistics, reason, message any) {
	if e, ok := message.(*envelope); ok {
		e.panicInfo = &panicInfo{valueType: fmt.Sprintf("%T", reason), stack: string(debug.Stack())}
	}
	parent.RestartChildren(child)
}
