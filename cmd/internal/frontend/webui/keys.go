package webui

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"sync"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/frontend/loopback"
	"github.com/cerberus-host/cerberus/cmd/internal/keybackup"
)

// passphraseBytesMax bounds the length of a passphrase.
const passphraseBytesMax = 1 << 10

// keysPage keeps the latest backup until it is saved. It is encrypted under its passphrase.
type keysPage struct {
	mu     sync.Mutex
	id     string
	backup []byte

	pins pinKeeper
	// work is the work factor of the passphrase's key derivation.
	work int
}

func (s *Server) keysSection() section {
	return section{
		name: "keys", show: s.showKeys,
		calls: map[string]handler{
			"POST /keys/backup":                s.backUpKey,
			"POST /keys/restore":               s.restoreKey,
			"POST /keys/remove/{key}/{params}": s.removeKey,
			"POST /keys/revoke/{key}/{params}": s.revokeKey,
			"POST /keys/accept":                s.acceptChange,
			"POST /keys/trust":                 s.trustSetup,
			"POST /keys/trials":                s.allowTrials,
			"POST /keys/distrust/{digest}":     s.removeSetup,
		},
		raw: map[string]http.HandlerFunc{"GET /keys/backup/{id}": s.saveBackup},
	}
}

// keysView is the page.
type keysView struct {
	Keys []keyView
	// Address is how nodes know this computer.
	Address string
	Restore restoreView
	Pins    pinsView
	Setups  setupsView
}

// keyView is a secret key, and the form for its backup.
type keyView struct {
	client.KeyInfo

	// Path names it in addresses.
	Path string
	// Problem is the translation key of a validation error.
	Problem string
	// Saved is the id of a backup that is ready.
	Saved string
	// Job asks the nodes to delete the evaluation keys.
	Job *jobView
}

// restoreView is the form that takes a backup.
type restoreView struct {
	// Problem is the key of a text, At the field that it is about.
	Problem, At string
	Done        bool
}

func newKeyView(k client.KeyInfo) keyView {
	return keyView{KeyInfo: k, Path: url.PathEscape(k.Name) + "/" + url.PathEscape(k.Params)}
}

func (s *Server) showKeys(v *visit) (part, error) {
	out := keysView{Address: s.client.Address().String()}
	list, err := s.client.Keys()
	if err != nil {
		return part{}, err
	}
	for _, k := range list {
		view := newKeyView(k)
		if j := s.jobs.latest("key " + view.Path); j != nil {
			job, _ := j.view()
			view.Job = &job
		}
		out.Keys = append(out.Keys, view)
	}
	n := s.askNode(v.Context())
	if out.Pins, err = s.viewPins(n); err != nil {
		return part{}, err
	}
	out.Setups, err = s.viewSetups(n)
	return part{template: "keys", data: out}, err
}

// backUpKey encrypts a key under a passphrase. The file waits until the person saves it.
func (s *Server) backUpKey(v *visit) (part, error) {
	k := newKeyView(client.KeyInfo{Name: v.PostFormValue("key"), Params: v.PostFormValue("params")})
	typed, again := v.PostFormValue("passphrase"), v.PostFormValue("again")
	pass := keybackup.NewPassphrase([]byte(typed))
	switch {
	case len(typed) > passphraseBytesMax:
		k.Problem = "keys.long"
	case pass.Check() != nil:
		k.Problem = "keys.short"
	case typed != again:
		k.Problem = "keys.differ"
	}
	if k.Problem != "" {
		return part{template: "key-backup", data: k, status: http.StatusUnprocessableEntity}, nil
	}
	raw, err := s.client.ExportKey(k.Name, k.Params)
	if err != nil {
		return part{}, err
	}
	defer clear(raw)
	sealed, err := keybackup.Seal(raw, pass, s.keys.work)
	if err != nil {
		return part{}, err
	}
	k.Saved = rand.Text()
	s.keys.mu.Lock()
	defer s.keys.mu.Unlock()
	s.keys.id, s.keys.backup = k.Saved, sealed
	return part{template: "key-backup", data: k}, nil
}

// saveBackup is the backup that was made last.
func (s *Server) saveBackup(w http.ResponseWriter, r *http.Request) {
	s.keys.mu.Lock()
	id, backup := s.keys.id, s.keys.backup
	s.keys.mu.Unlock()
	if id == "" || !loopback.Equal(id, r.PathValue("id")) {
		s.refuse(w, r, fmt.Errorf("%w: this backup was replaced by a newer one", client.ErrUsage))
		return
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	_, _ = w.Write(backup)
}

// restoreKey takes the key of a backup, unless there is one of its kind already.
func (s *Server) restoreKey(v *visit) (part, error) {
	out := s.restore(v)
	if out.Done {
		return part{next: "#/keys"}, nil
	}
	return part{template: "key-restore", data: out, status: http.StatusUnprocessableEntity}, nil
}

func (s *Server) restore(v *visit) restoreView {
	// The page bounds the body before anything of it is read, and so all of it stays in memory.
	if err := v.ParseMultipartForm(bodyBytesMax); err != nil {
		if _, long := errors.AsType[*http.MaxBytesError](err); long {
			return restoreView{Problem: "keys.large", At: "file"}
		}
		return restoreView{Problem: "keys.missing", At: "file"}
	}
	file, _, err := v.FormFile("file")
	if err != nil {
		return restoreView{Problem: "keys.missing", At: "file"}
	}
	data, err := io.ReadAll(file)
	if err != nil || len(data) == 0 {
		return restoreView{Problem: "keys.missing", At: "file"}
	}
	typed := v.PostFormValue("passphrase")
	if len(typed) > passphraseBytesMax {
		return restoreView{Problem: "keys.long", At: "passphrase"}
	}
	raw, err := keybackup.Open(data, keybackup.NewPassphrase([]byte(typed)))
	if err != nil {
		return restoreView{Problem: "keys.wrong", At: "passphrase"}
	}
	defer clear(raw)
	if err := s.client.ImportKey(client.DefaultKey, "", raw); err != nil {
		return restoreView{Problem: "keys.taken", At: "file"}
	}
	return restoreView{Done: true}
}

// removeKey deletes a key on this computer.
func (s *Server) removeKey(v *visit) (part, error) {
	err := s.client.RemoveKey(v.PathValue("key"), v.PathValue("params"))
	return part{next: "#/keys"}, err
}

// revokeKey asks the nodes to delete a key's evaluation keys.
func (s *Server) revokeKey(v *visit) (part, error) {
	k := newKeyView(client.KeyInfo{Name: v.PathValue("key"), Params: v.PathValue("params")})
	work := taskWork{Doing: "keys.revoking", Did: "keys.revoked"}
	j := s.begin("key "+k.Path, "task-work", work, func(ctx context.Context, j *job) {
		p, err := s.client.RevokeKeys(ctx, k.Name, k.Params)
		work.Places = newPlaces(p)
		work.fail(s, v.lang, err)
		j.show(work)
	})
	job, _ := j.view()
	k.Job = &job
	return part{template: "key-acts", data: k}, nil
}
