package proof

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/language/record"
	"github.com/cerberus-host/cerberus/cmd/internal/modules"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/screening"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
	"github.com/cerberus-host/cerberus/internal/seal/certificate"
	"github.com/cerberus-host/cerberus/internal/seal/quote"
)

const verifyLong = `Verify checks a file offline. It contacts no node and decrypts nothing.

For a bundle from "cerberus attestation export", it verifies that the encrypted
outputs are the result of running the named module on the encrypted inputs under
the key set, up to the noise that the Plan allows. You must trust the bundle's
setup; see "cerberus setup --help".

The module, model, key set and inputs are looked up by digest in your store
under --home, in the bundle (if exported with --full), next to the bundle, among
the shipped Brains, and in the --with directory. In a directory, only files that
are named by a hex digest or end in .wasm, .model or .vk are read.

For a certificate from "cerberus seal prove" (experimental), it verifies the
proofs, and exits with 4 if a recorded score differs from the certified one.

For a quote from "cerberus serve --record" (experimental), it verifies that the
members of a seal signed an answer with that result for that row.

For a report from "cerberus tasks placement", it verifies each node's signature.

For a receipt from "cerberus account receipt", it verifies that the receipt is
covered by a Merkle root that a majority of the cluster's voters signed. With
--checkpoint, it also verifies that both belong to one history. A checkpoint can
take the place of the receipt.

For a record from "cerberus chat --record", it computes every answer again. The
module and the whole model are looked up as for a bundle.

For a directory from "cerberus ask LIST --record" (experimental), it repeats
every answer from the proofs and rows, up to the signature of the list's author.

For a file from "cerberus study result --out" (experimental), it verifies that
the sums are the total of the signed contributions, and prints the report again.`

// verifyFlags are the flags of "verify".
type verifyFlags struct {
	*cli.Env

	with, author        string
	explain             bool
	voters, checkpoints []string
	signers             []abi.Address
	certificate         certificateFlags
	verifiers           []cli.Verifier
}

// NewVerify returns "cerberus verify". It checks certificates, quotes and directories of screenings
// itself. Another file goes to the first verifier that accepts it, or else must be a chat or an
// attestation.
func NewVerify(env *cli.Env, verifiers ...cli.Verifier) *cobra.Command {
	f := &verifyFlags{Env: env, certificate: certificateFlags{Env: env}, verifiers: verifiers}
	c := &cobra.Command{
		Use:   "verify (FILE | DIR)",
		Short: "Verify an attestation, certificate, receipt or record offline",
		Long:  verifyLong,
		Example: "  cerberus verify answer.bundle --explain\n" +
			"  cerberus verify answer.bundle --with brains\n" +
			"  cerberus verify risk.certificate --rows today.csv --scores scores.csv\n" +
			"  cerberus verify risk.certificate --rows quotes\n" +
			"  cerberus verify screened/",
		Args: cobra.ExactArgs(1),
		RunE: f.run,
	}

	c.Flags().StringVar(&f.with, "with", "",
		"directory to search for the module, model, key set and inputs")
	c.Flags().BoolVar(&f.explain, "explain", false, "also print what the proof relies on")
	c.Flags().StringSliceVar(&f.voters, "voters", nil,
		"for a receipt, the addresses of the cluster's voters (default: those in the file)")
	c.Flags().StringArrayVar(&f.checkpoints, "checkpoint", nil,
		"for a receipt, a file from \"cerberus network checkpoint\"; can be repeated")
	c.Flags().StringVar(&f.author, "author", "",
		"for a certificate, quote or directory, the required author")
	cli.AddSigner(c, &f.signers)
	c.Flags().Lookup("signer").Usage = "for a quote, a member that must have signed; repeat for a choice"
	f.certificate.add(c)
	env.AddDevelopment(c)
	return c
}

func (f *verifyFlags) run(c *cobra.Command, args []string) error {
	if f.signers != nil {
		return f.runSignedQuote(c, args)
	}
	if f.certificate.given() {
		return f.certificate.run(c, args, f.author)
	}
	if info, err := os.Stat(args[0]); err == nil && info.IsDir() && f.checkpoints == nil {
		return verifyList(c.Context(), f.Env, args[0], f.author)
	}

	data, err := userfile.Read(args[0], client.PackBytesMax)
	if err != nil {
		return err
	}
	if certificate.Is(data) || certificate.IsRequest(data) {
		return f.certificate.run(c, args, f.author)
	}
	if quote.Is(data) {
		return f.runQuote(c, args, data)
	}
	if f.author != "" {
		return usage.Errorf("--author applies only to a certificate, a quote, or a directory from " +
			"`cerberus ask LIST --record`")
	}

	evidence := cli.Evidence{Name: args[0], Data: data, Voters: f.voters, Checkpoints: f.checkpoints}
	for _, verifier := range f.verifiers {
		if verifier.Accepts(evidence) {
			return verifier.Verify(f.Env, evidence)
		}
	}

	if screening.IsRecordFile(data) {
		return usage.Errorf("%s is part of a record of screenings; verify its whole directory, %s",
			display.Plain(args[0]), display.Plain(filepath.Join(args[0], "..", "..")))
	}

	sources := []client.Source{client.DirSource(filepath.Dir(args[0])), modules.ShippedSource}
	if f.with != "" {
		if _, err := os.ReadDir(f.with); err != nil {
			return usage.Wrap(err)
		}
		sources = append(sources, client.DirSource(f.with))
	}

	if record.Is(data) {
		return verifyChat(c.Context(), f.Env, args[0], data, sources)
	}

	pack, err := client.ParsePack(data)
	if err != nil {
		return fmt.Errorf("%s: %w", args[0], err)
	}

	err = verifyBundle(c.Context(), f.Env, pack, sources, f.explain)
	if mistake := savingMistake(data); err != nil && mistake != "" {
		return fmt.Errorf("%w; %s", err, mistake)
	}
	return err
}
