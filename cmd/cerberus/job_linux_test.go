package main

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// jobPod has the fields of a pod's specification that [jobPod.command] needs.
type jobPod struct {
	Containers []container `yaml:"containers"`
	Sidecars   []container `yaml:"initContainers"`
	Volumes    []struct {
		Secret struct {
			Mode fs.FileMode `yaml:"defaultMode"`
		} `yaml:"secret"`
	} `yaml:"volumes"`
}

type container struct {
	Args []string `yaml:"args"`
	Env  []struct {
		Name  string `yaml:"name"`
		Value string `yaml:"value"`
	} `yaml:"env"`
	Mounts []map[string]string `yaml:"volumeMounts"`
}

// readPod reads the pod that some keys lead to in a manifest of deploy.
func readPod(t *testing.T, file string, keys ...string) (pod jobPod) {
	t.Helper()
	text, err := os.ReadFile("../../deploy/kubernetes/" + file)
	var node yaml.Node
	err = errors.Join(err, yaml.Unmarshal(text, &node))
	for _, key := range keys {
		var fields map[string]yaml.Node
		err = errors.Join(err, node.Decode(&fields))
		node = fields[key]
	}
	if err := errors.Join(err, node.Decode(&pod)); err != nil {
		t.Fatal(err)
	}
	return pod
}

// command creates the volumes below root, and returns the container's command.
// The pairs in values replace the manifest's placeholders.
func (p jobPod) command(t *testing.T, root string, values ...string) *exec.Cmd {
	t.Helper()
	c, cmd := p.Containers[0], exec.CommandContext(t.Context(), "cerberus")
	for _, m := range c.Mounts {
		dir := root + m["mountPath"]
		values = append(values, m["mountPath"]+"/", dir+"/")
		if err := errors.Join(os.MkdirAll(dir, 0o700), os.Chmod(dir, fs.ModeSetgid|0o777)); err != nil {
			t.Fatal(err)
		}
	}
	for _, e := range c.Env {
		cmd.Env = append(cmd.Env, e.Name+"="+strings.NewReplacer(values...).Replace(e.Value))
	}
	for _, arg := range c.Args {
		cmd.Args = append(cmd.Args, strings.NewReplacer(values...).Replace(arg))
	}
	return cmd
}

// testCronJob runs the CronJob of deploy against the seal "wine-2027-01", with the file modes of
// Kubernetes. The function run executes a command with a home directory.
func testCronJob(t *testing.T, url, vendor, table string, run func(string, ...string) string) {
	t.Helper()
	const name = "wine-2027-01"
	pod := readPod(t, "cronjob.yaml", "spec", "jobTemplate", "spec", "template", "spec")
	root, buyer := t.TempDir(), t.TempDir()
	address := strings.TrimSpace(run(buyer, "role", "whoami", "--checksum"))
	var seal struct {
		Subject string `json:"subject"`
		Author  string `json:"author"`
	}
	rows, err := os.ReadFile(table)
	rows = []byte(strings.Join(strings.SplitAfter(string(rows), "\n")[:5], ""))
	key := filepath.Join(buyer, "identity.key")
	if err := errors.Join(err, os.Mkdir(root+"/data", 0o700), os.Mkdir(root+"/identity", 0o700),
		os.WriteFile(root+"/data/rows.csv", rows, 0o600),
		os.Chmod(key, pod.Volumes[0].Secret.Mode), os.Symlink(key, root+"/identity/identity.key"),
		json.Unmarshal([]byte(run(buyer, "seal", "show", name, "--json")), &seal)); err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		sell, left string
		// rows is the length of the output, which is finished if it has all four.
		rows int
		env  []string
	}{
		{"2", "0 questions", 2, nil},
		{"5", "3 questions", 4, nil}, // After a sale, a new Job pays for the other rows.
		{"", "3 questions", 4, []string{"CERBERUS_HOME=", "TMPDIR=" + root + "/absent"}},
	} {
		if step.sell != "" {
			run(vendor, "seal", "sell", name, address, step.sell)
		}
		cmd := pod.command(t, root, "risk@sha256:DIGEST", name+"@"+seal.Subject,
			"0xAUTHOR", seal.Author, "https://scores.example.com:7411", url)
		cmd.Env = append(cmd.Env, step.env...)
		out, err := cmd.CombinedOutput()

		files, _ := filepath.Glob(root + "/data/scores/scores-*.jsonl")
		if len(files) != 1 {
			t.Fatalf("%v: the outputs are %q: %v\n%s", step, files, err, out)
		}
		scores, _ := os.ReadFile(files[0])
		show := run(buyer, "seal", "show", name)
		if (err == nil) != (step.rows == 4) || strings.Count(string(scores), seal.Subject) != step.rows ||
			!strings.Contains(show, step.left+" left") {
			t.Fatalf("%v: %v\n%s%s%s", step, err, out, scores, show)
		}
		if _, err := os.Stat(root + "/scratch/home/identity.key"); err == nil {
			t.Error("the job's home has an identity")
		}
		// The next pod's fsGroup.
		if err := exec.CommandContext(t.Context(), "chmod", "-R", "g+rwX", root).Run(); err != nil {
			t.Fatal(err)
		}
	}
}
