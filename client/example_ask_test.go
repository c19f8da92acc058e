package client_test

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/cerberus-host/cerberus/client"
)

// This example classifies an encrypted text. The client checks the result by repeating the
// encrypted computation. By default it verifies a proof instead, if the cluster has a setup.
func ExampleBrain_Ask() {
	node := startExampleNode()
	defer node.stop()
	node.serveSentiment()

	ctx := context.Background()
	c, err := client.New(client.Config{Node: node.url})
	if err != nil {
		panic(err)
	}
	defer c.Close()
	brain, err := c.Open(ctx, "sentiment", client.OpenOptions{Attest: client.AttestRerun})
	if err != nil {
		panic(err)
	}
	result, err := brain.Ask(ctx, []byte("a joy from start to end"))
	if err != nil {
		panic(err)
	}
	fmt.Println(result.Answer.Label)
	fmt.Println("checked by:", result.Attestation)
	// Output:
	// positive
	// checked by: rerun
}

// This example scores a table. The column "id" is not an input, so it stays on this machine.
func ExampleBrain_AskRow() {
	node := startExampleNode()
	defer node.stop()
	node.serveSentiment()

	ctx := context.Background()
	c, err := client.New(client.Config{Node: node.url})
	if err != nil {
		panic(err)
	}
	defer c.Close()
	brain, err := c.Open(ctx, "sentiment", client.OpenOptions{Attest: client.AttestRerun})
	if err != nil {
		panic(err)
	}
	const csv = `id,text
17,a joy from start to end
18,a dull and boring mess
`
	// Together puts as many rows into each task as the Brain has room for.
	table, err := brain.ReadRows(strings.NewReader(csv), client.RowOptions{Together: true})
	if err != nil {
		panic(err)
	}
	for i, row := range table.List {
		if row.Err != nil {
			fmt.Println(row.Err)
			continue
		}
		result, err := brain.AskRow(ctx, table, i)
		if err != nil {
			// Stopping after ErrNoAnswer would tell the node that the Brain refused this row.
			fmt.Println(err)
			continue
		}
		fmt.Println(row.Cells[0], result.Answer.Label)
	}
	// Output:
	// 17 positive
	// 18 negative
}

// This example searches a library without revealing the question.
func ExampleLibrary_Ask() {
	node := startExampleNode()
	defer node.stop()
	node.serveHandbook()

	ctx := context.Background()
	c, err := client.New(client.Config{Node: node.url})
	if err != nil {
		panic(err)
	}
	defer c.Close()
	// Without NoDownload, the client would download so small a library and search it locally.
	handbook, err := c.Library(ctx, "handbook", client.LibraryOptions{NoDownload: true})
	if err != nil {
		panic(err)
	}
	found, err := handbook.Ask(ctx, "How many days of vacation do I get?")
	if err != nil {
		panic(err)
	}
	if !found.NoFit {
		best := found.Passages[0]
		fmt.Printf("%s: %s\n", best.Source, best.Text)
	}
	// In a larger cluster, two nodes must sign the same answer.
	fmt.Println("signatures:", len(found.Signed))
	// Output:
	// vacation.md: Employees get 30 days of vacation a year.
	// signatures: 1
}

// This example looks up two names in a sealed list. The node does not learn the names, and the
// client does not learn the other entries.
func ExampleList_Screen() {
	node := startExampleNode()
	defer node.stop()
	author := node.serveWatchList()

	ctx := context.Background()
	c, err := client.New(client.Config{Node: node.url})
	if err != nil {
		panic(err)
	}
	defer c.Close()
	seal, err := c.Seal(ctx, "watch", client.SealOptions{Author: author})
	if err != nil {
		panic(err)
	}
	watch, err := c.OpenList(ctx, seal, client.ListOptions{})
	if err != nil {
		panic(err)
	}
	screening, err := watch.Screen(ctx, [][]string{{"Trading, ACME"}, {"Example Shipping"}})
	if err != nil {
		fmt.Println(err) // Some keys have the status NotAsked; the other answers are valid.
	}
	for _, answer := range screening.Answers {
		fmt.Printf("%s: %s\n", answer.Key[0], answer.Status)
	}
	// Output:
	// Trading, ACME: listed
	// Example Shipping: not listed
}

// This example asks a sealed Brain, whose weights the client never receives. The answer has no
// proof: it is signed by two members of the seal or, as here, by its only member.
//
// The tiny test model needs AllowInsecureParams. Never set it for real data.
func ExampleBrain_Ask_sealed() {
	node := startExampleNode()
	defer node.stop()
	author := node.serveSealedBrain()

	ctx := context.Background()
	c, err := client.New(client.Config{Node: node.url, AllowInsecureParams: true})
	if err != nil {
		panic(err)
	}
	defer c.Close()
	brain, err := c.Open(ctx, "risk", client.OpenOptions{Author: author})
	if err != nil {
		panic(err)
	}
	result, err := brain.Ask(ctx, []byte(`{"x": 0.5}`))
	if err != nil {
		panic(err)
	}
	// Keep the score from the members: dishonest ones can hide parts of the secret key in it.
	score, _ := result.Answer.Get("score")
	fmt.Printf("%s (score %.1f), on %s\n", result.Answer.Label, score, result.Attestation)
	// Output: yes (score 0.8), on the word of 1 member
}

// This example scores a table of any length with a sealed Brain.
func ExampleBrain_AskStream() {
	node := startExampleNode()
	defer node.stop()
	author := node.serveSealedBrain()

	ctx := context.Background()
	c, err := client.New(client.Config{Node: node.url, AllowInsecureParams: true})
	if err != nil {
		panic(err)
	}
	defer c.Close()
	brain, err := c.Open(ctx, "risk", client.OpenOptions{Author: author})
	if err != nil {
		panic(err)
	}
	source := client.RowSource{Open: func() (io.ReadCloser, error) {
		return io.NopCloser(strings.NewReader("id,x\n17,0.5\n18,1\n")), nil
	}}
	table, err := brain.OpenRows(ctx, source, client.RowOptions{Together: brain.HasBlocks()})
	if err != nil {
		panic(err)
	}
	stream := table.Stream()
	stream.OnAnswers = func(answers []client.RowAnswer) error {
		for _, a := range answers {
			if a.Err != nil {
				fmt.Println(a.Row.Cells[0], a.Err)
				continue
			}
			score, _ := a.Result.Answer.Get("score")
			fmt.Printf("%s %.1f\n", a.Row.Cells[0], score)
		}
		return nil
	}
	if err := brain.AskStream(ctx, stream); err != nil {
		panic(err)
	}
	// Output:
	// 17 0.8
	// 18 3.1
}

// This example opens a study and reads its progress. This package only transports a study's
// messages; `cerberus study` creates and verifies them, and computes the result.
func ExampleClient_OpenStudy() {
	node := startExampleNode()
	defer node.stop()
	owner, opening := node.draftStudy() // a client and its signed request

	ctx := context.Background()
	if err := owner.OpenStudy(ctx, opening); err != nil {
		panic(err)
	}
	studies, err := owner.Studies(ctx, "heart")
	if err != nil {
		panic(err)
	}
	for _, study := range studies {
		terms := study.GetTerms()
		fmt.Printf("%s, %d sites: %s\n", terms.GetName(), len(terms.GetAggregators()), study.GetPhase())
	}
	// Output: heart, 3 sites: STUDY_PHASE_ACCEPTING
}
