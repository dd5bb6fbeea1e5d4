package platforms

import (
	"testing"

	"github.com/compose-spec/compose-go/v2/loader"
	"github.com/compose-spec/compose-go/v2/types"
)

func TestCompose(t *testing.T) {
	project, err := loader.LoadWithContext(t.Context(), types.ConfigDetails{
		WorkingDir:  "../../compose",
		ConfigFiles: []types.ConfigFile{{Filename: "../../compose/compose.yaml"}},
		Environment: types.Mapping{"SOJOURN_TAG": "1.2.0"},
	}, func(o *loader.Options) { o.SetProjectName("sojourn", true) })
	if err != nil {
		t.Fatal(err)
	}
	if len(project.Services) != 3 {
		t.Errorf("the Compose file has %d services, want 3", len(project.Services))
	}
	for name, member := range project.Services {
		environment := map[string]string{}
		for key, value := range member.Environment {
			environment[key] = *value
		}
		if environment["SOJOURN_CLUSTER_ADVERTISE"] != name+":7946" || member.Hostname != name || !member.ReadOnly {
			t.Errorf("service %s has the host name %s and advertises %s; want its own name for both, and a read-only file system", name, member.Hostname, environment["SOJOURN_CLUSTER_ADVERTISE"])
		}
		requireValidConfig(t, environment)
	}
}
