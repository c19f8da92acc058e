package main

import (
	"fmt"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
)

type httpProbe struct {
	Get struct {
		Path string `yaml:"path"`
		Port int    `yaml:"port"`
	} `yaml:"httpGet"`
}

type probedContainer struct {
	Args      []string  `yaml:"args"`
	Startup   httpProbe `yaml:"startupProbe"`
	Liveness  httpProbe `yaml:"livenessProbe"`
	Readiness httpProbe `yaml:"readinessProbe"`
}

// The manifests have valid flags, and no probe of a working pod depends on the vendor or on Redis.
func TestServeManifests(t *testing.T) {
	for file, paths := range map[string][3]string{
		"serve.yaml":   {"", "/livez", "/readyz?replica"},
		"sidecar.yaml": {"/livez", "/livez", ""},
	} {
		c := firstContainer(t, file)
		serve, args, err := newRoot(cli.Streams{}).Find(c.Args)
		if err == nil {
			err = serve.ParseFlags(args)
		}
		if err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		if !serve.Flags().Changed("keep-trying") {
			t.Errorf("%s: the server would exit while the vendor is away", file)
		}
		if !serve.Flags().Changed("queue-timeout") {
			t.Errorf("%s: calls would pile up under overload", file)
		}

		monitor := serve.Flag("metrics-listen").Value.String()
		for i, p := range []httpProbe{c.Startup, c.Liveness, c.Readiness} {
			if p.Get.Path != paths[i] || paths[i] != "" && fmt.Sprint(":", p.Get.Port) != monitor {
				t.Errorf("%s: got the probe %v, want %q at %s", file, p.Get, paths[i], monitor)
			}
		}
	}
}

// firstContainer returns the container that a manifest's Deployment starts first.
func firstContainer(t *testing.T, file string) probedContainer {
	t.Helper()
	var deployment struct {
		Spec struct {
			Template struct {
				Pod struct {
					Sidecars   []probedContainer `yaml:"initContainers"`
					Containers []probedContainer `yaml:"containers"`
				} `yaml:"spec"`
			} `yaml:"template"`
		} `yaml:"spec"`
	}

	text := repositoryText(t, "deploy/kubernetes/"+file)
	text = strings.ReplaceAll(text, "AUTHOR", strings.Repeat("1", 40))
	if err := yaml.Unmarshal([]byte(text), &deployment); err != nil {
		t.Fatal(err)
	}
	pod := deployment.Spec.Template.Pod
	return append(pod.Sidecars, pod.Containers...)[0]
}
