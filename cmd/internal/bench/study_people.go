package bench

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/study/party"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/benchfile"
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/internal/retry"
	"github.com/cerberus-host/cerberus/internal/study"
	"github.com/cerberus-host/cerberus/internal/study/credential"
	"github.com/cerberus-host/cerberus/internal/study/credential/credentialtest"
	"github.com/cerberus-host/cerberus/internal/study/protocol"
)

const (
	pollNodes, pollAggregators = 3, 3
	// pollQuestions have pollChoices each, and "no answer".
	pollQuestions, pollChoices = 5, 4
	// pollTargetSize is the number of people that the targets are for.
	pollTargetSize = 10_000
	// pollLength is longer than any run. The clocks skip what remains of it.
	pollLength = 3 * time.Hour
)

// A poll is a study of people on a cluster in this process.
type poll struct {
	*bench

	file  *benchfile.File
	size  int
	dir   string
	nodes []string
	// ahead is added to the clocks of all nodes and parties.
	ahead atomic.Int64

	// issuer is also the owner and the admin.
	issuer      *party.Session
	aggregators []*party.Session
	clients     []*client.Client
	list        []byte
	// secrets are those of all people but the first, whose home has its own.
	secrets []credential.Secret
	study   *party.Study
}

// measurePeople runs a poll through three nodes, and checks its counts.
func (b *bench) measurePeople(ctx context.Context, f *benchfile.File, people int) (err error) {
	if people < study.PeopleMin || people > study.PeopleMax {
		return fmt.Errorf("a poll has %d to %d people, not %d", study.PeopleMin, study.PeopleMax, people)
	}
	p := &poll{bench: b, file: f, size: people, dir: filepath.Join(b.scratch, "poll")}
	admin, err := identity.GenerateKey(rand.Reader)
	if err != nil {
		return err
	}
	if err := os.Mkdir(p.dir, 0o700); err != nil {
		return err
	}
	nodes, err := startNodes(ctx, p.dir, admin, pollNodes, p.now)
	defer func() {
		for _, c := range p.clients {
			c.Close()
		}
		err = errors.Join(err, closeAll(nodes))
	}()
	if err != nil {
		return err
	}
	for _, n := range nodes {
		p.nodes = append(p.nodes, "http://"+n.Addr().String())
	}
	if err := p.startParties(ctx, admin); err != nil {
		return err
	}
	for _, step := range []func(context.Context) error{
		p.makeList, p.joinTwice, p.sendBallots, p.aggregate, p.verify,
	} {
		if err := step(ctx); err != nil {
			return fmt.Errorf("a poll of %d people: %w", people, err)
		}
	}
	return nil
}

func (p *poll) now() time.Time { return time.Now().Add(time.Duration(p.ahead.Load())) }

// add adds a row. The target applies only to a poll that is large enough.
func (p *poll) add(figure string, value float64, unit, target, reference string) {
	if p.size < pollTargetSize {
		target = ""
	}
	p.file.Add(benchfile.Row{
		Figure: fmt.Sprintf("%d people: %s", p.size, figure), Value: value, Unit: unit, Asked: target,
		Reference: reference,
	})
}

// session returns a session with a new home, and with a new identity if key is nil.
func (p *poll) session(name string, key *identity.Key) (*party.Session, error) {
	home := filepath.Join(p.dir, name)
	store, err := client.NewDirStore(home)
	if err == nil && key != nil {
		err = client.UseIdentity(store, key)
	}
	if err != nil {
		return nil, err
	}
	c, err := client.New(client.Config{Node: strings.Join(p.nodes, ","), Store: store, Now: p.now})
	if err != nil {
		return nil, err
	}
	p.clients = append(p.clients, c)
	s, err := party.NewSession(c, home)
	if err != nil {
		return nil, err
	}
	s.Now = p.now
	return s, nil
}

func (p *poll) startParties(ctx context.Context, admin *identity.Key) (err error) {
	if p.issuer, err = p.session("issuer", admin); err != nil {
		return err
	}
	for i := range pollAggregators {
		s, err := p.session(fmt.Sprint("aggregator-", i), nil)
		if err != nil {
			return err
		}
		p.aggregators = append(p.aggregators, s)
	}
	ctx, stop := context.WithTimeout(ctx, time.Minute)
	defer stop()
	return retry.While(ctx, 100*time.Millisecond, func(error) bool { return true }, func() error {
		status, err := p.issuer.Client.Connect(ctx, false)
		if err == nil && status.GetLevel() < level.Studies {
			return errors.New("the cluster has not reached the level of studies")
		}
		return err
	})
}

// makeList makes a list whose tau is known, so that credentials for it can be simulated.
func (p *poll) makeList(ctx context.Context) error {
	issuer := p.issuer.Client.Address()
	key, _, err := party.MemberKey(ctx, filepath.Join(p.dir, "person"), issuer)
	if err != nil {
		return err
	}
	members := []credential.Member{{Key: key}}
	p.secrets = make([]credential.Secret, p.size-1)
	for i := range p.secrets {
		if _, err := rand.Read(p.secrets[i][:]); err != nil {
			return err
		}
		members = append(members, credential.Member{Key: p.secrets[i].Key()})
	}
	made, err := credentialtest.NewIssuer(issuer, nil, members)
	if err != nil {
		return err
	}
	p.list = made.List()
	return nil
}

// open opens a study as p.study, and has it endorsed and accepted.
func (p *poll) open(ctx context.Context, name string) error {
	var aggregators []abi.Address
	for _, s := range p.aggregators {
		aggregators = append(aggregators, s.Client.Address())
	}
	var columns, analyses []map[string]any
	for q := range pollQuestions {
		var values []string
		for choice := range pollChoices {
			values = append(values, pollChoice(choice))
		}
		columns = append(columns, map[string]any{"name": pollQuestion(q), "values": values})
		analyses = append(analyses, map[string]any{"count": []string{pollQuestion(q)}})
	}
	file, err := json.Marshal(map[string]any{
		"study": 1, "name": name, "purpose": "Benchmark", "issuer": p.issuer.Client.Address(),
		"members": abi.SumDigest(p.list), "aggregators": aggregators, "minimum": p.size, "most": p.size,
		"ends": p.now().Add(pollLength).UTC().Format(time.RFC3339), "columns": columns,
		"analyses": analyses,
	})
	if err != nil {
		return err
	}
	if p.study, err = p.issuer.Open(ctx, file); err != nil {
		return err
	}
	for _, s := range p.aggregators {
		if _, err := s.Aggregate(ctx, p.study, false); err != nil {
			return err
		}
	}
	review, err := p.issuer.Review(ctx, p.study, p.list)
	if err != nil {
		return err
	}
	return p.issuer.Endorse(ctx, review, true)
}

func pollQuestion(q int) string { return fmt.Sprint("q", q) }

func pollChoice(choice int) string {
	if choice == pollChoices {
		return study.NoAnswer
	}
	return fmt.Sprint("c", choice)
}

// pollAnswers returns the answers of a person, with another distribution for each question.
func pollAnswers(person int) map[string]string {
	answers := make(map[string]string)
	for q := range pollQuestions {
		answers[pollQuestion(q)] = pollChoice(person % (q + 6) % (pollChoices + 1))
	}
	return answers
}

// joinTwice has the first person join two studies as `study join` does. The second is the poll.
func (p *poll) joinTwice(ctx context.Context) error {
	s, err := p.session("person", nil)
	if err != nil {
		return err
	}
	for _, join := range []struct{ name, target, reference string }{
		{"first", "", "a real credential; downloads the list and derives its keys"},
		{"second", "<= 3 s", "a real credential; another study of the same list"},
	} {
		if err := p.open(ctx, join.name); err != nil {
			return err
		}
		person, err := party.NewPerson(s.Client, filepath.Join(p.dir, "person"))
		if err != nil {
			return err
		}
		took, err := timed(func() error {
			_, err := person.Join(ctx, p.study.Ref(), pollAnswers(0))
			return err
		})
		if err != nil {
			return err
		}
		p.add("time of a person's "+join.name+" join", took.Seconds(), "s", join.target, join.reference)
	}
	return nil
}

// aggregate moves the clocks to the poll's end, and has each aggregator check and give its share.
func (p *poll) aggregate(ctx context.Context) error {
	p.ahead.Store(int64(time.Until(p.study.File.Ends) + time.Second))
	work := make(samples, len(p.aggregators))
	for round := 0; !p.study.Complete(); round++ {
		if round > 2 { // the cluster's time may follow the clocks a moment later
			if err := retry.Sleep(ctx, time.Second); err != nil {
				return err
			}
		}
		for i, s := range p.aggregators {
			if p.study.Shared(s.Client.Address()) {
				continue
			}
			p.sayf("aggregator %d of %d takes its next step", i+1, len(p.aggregators))
			_, cpu, err := worked(func() error {
				_, err := s.Aggregate(ctx, p.study, false)
				return err
			})
			if err != nil {
				return err
			}
			work[i] += cpu
		}
	}
	p.add("an aggregator's CPU", work.rank(1).Seconds(), "s", "<= 60 s", fmt.Sprintf("the slowest of "+
		"%d, for check and share; verifies every credential; includes the nodes' CPU in that time; "+
		"the clocks were moved to the study's end", len(work)))
	return nil
}

// verify times the work of `cerberus verify` on the result file, and compares the counts with the
// answers.
func (p *poll) verify(ctx context.Context) error {
	file, err := p.issuer.Result(ctx, p.study.Ref())
	if err != nil {
		return err
	}
	var results *study.Results
	took, cpu, err := worked(func() error {
		r, err := protocol.VerifyResult(file)
		if err == nil {
			results, err = r.Study.File.Solve(r.Sums, len(r.Contributors))
		}
		return err
	})
	if err != nil {
		return err
	}
	want := make(map[[2]string]int64)
	for person := range p.size {
		for question, choice := range pollAnswers(person) {
			want[[2]string{question, choice}]++
		}
	}
	cells := 0
	for _, a := range results.Analyses {
		for _, cell := range a.Cells {
			if n := want[[2]string{a.Columns[0], cell.Values[0]}]; cell.Count != n {
				return fmt.Errorf("%s, %s: counted %d, want %d", a.Title, cell.Values[0], cell.Count, n)
			}
			cells++
		}
	}
	p.add("time of verify", took.Seconds(), "s", "<= 5 s",
		fmt.Sprintf("%.2f s of CPU; all %d counts equal those of the answers", cpu.Seconds(), cells))
	p.add("result file", float64(len(file))/1e6, "MB", "", "")
	return nil
}
