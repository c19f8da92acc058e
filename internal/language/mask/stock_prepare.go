package mask

import "crypto/rand"

// preparation is the memory of one Prepare of a client.
type preparation struct {
	key *Key
	// messages has the request, the result and the hint.
	messages []byte
	// masks has the masks, one after the other.
	masks  []uint32
	random []byte
	polys  preparationPolys
}

// preparationPolys are the polynomials of a preparation.
type preparationPolys struct {
	// secret is the transformed secret of the encryption.
	secret [degree]uint64
	// want has the key's combinations of tiles times the request, not yet summed over the columns of
	// a tile. results and hints have the same combinations of the node's answer.
	want, results, hints [wideChecks][degree]uint64
	poly, other          [degree]uint64
}

// Prepare adds [Batch] masks to the stock.
//
// call must send the request to [Matrix.Prepare], and fill in its result and the [Matrix.Hint]; it
// may send the same request several times, and must not keep the slices. Prepare returns the error
// of call, or [ErrCheck] for a wrong answer, of which it has then decrypted nothing.
func (s *Stock) Prepare(call func(request, result, hint []byte) error) error {
	epoch, public := s.currentEpoch(), s.key.public
	p := public.preparations.get()
	defer public.preparations.put(p)
	defer p.erase()
	p.key = s.key

	requestBytes, resultBytes, hintBytes := s.key.shape.PrepareBytes()
	messages := resize(&p.messages, requestBytes+resultBytes+hintBytes)
	request, answer := messages[:requestBytes:requestBytes], messages[requestBytes:]
	result, hint := answer[:resultBytes:resultBytes], answer[resultBytes:]

	masks, err := p.encryptFresh(request)
	if err != nil {
		return err
	}
	if err := call(request, result, hint); err != nil {
		return err
	}
	if !p.check(result, hint) {
		return ErrCheck
	}
	products := s.allocate()
	p.decrypt(products, result, hint)
	s.add(batch{masks: masks, products: products}, epoch)
	return nil
}

// erase zeroes everything that is secret.
func (p *preparation) erase() {
	p.key, p.polys = nil, preparationPolys{}
	clear(p.masks)
	clear(p.random)
}

// encryptFresh writes a request with new randomness, and returns a stream that yields its masks.
func (p *preparation) encryptFresh(request []byte) (stream, error) {
	var maskSeed, noiseSeed [32]byte
	defer clear(maskSeed[:])
	defer clear(noiseSeed[:])
	rand.Read(maskSeed[:])
	rand.Read(noiseSeed[:])
	masks, err := newStream(&maskSeed)
	if err != nil {
		return stream{}, err
	}
	noise, err := newStream(&noiseSeed)
	if err != nil {
		return stream{}, err
	}
	p.encrypt(request, masks, noise)
	return newStream(&maskSeed)
}

// encrypt draws Batch masks, a secret and errors, and writes the request. It also computes what
// the key's combinations of the result must be.
func (p *preparation) encrypt(request []byte, masks, noise stream) {
	k, e, g, cols := p.key, p.key.engine, p.key.tiling, p.key.shape.Cols
	random := resize(&p.random, max(4*cols, polyBytes))
	resize(&p.masks, Batch*cols)
	for b := range Batch {
		masks.mask(p.masks[b*cols:][:cols], random)
	}
	secret, poly := p.polys.secret[:], p.polys.poly[:]
	noise.ternary(secret, random)
	e.ring.Forward(secret, secret)

	for in, a := range k.public.first(g.ins) {
		e.ring.Mul(poly, a, secret)
		e.ring.Inverse(poly, poly)
		noise.read(random[:polyBytes])
		e.addNoise(poly, random)
		for j := range min(g.wide, cols-in*g.wide) {
			run, entries := (*[Batch]uint64)(poly[j*Batch:]), p.masks[in*g.wide+j:]
			for b := range run {
				run[b] = addQ(run[b], encode(entries[b*cols]))
			}
		}
		e.load(poly)
		e.forward(poly, g.high)
		for c := range wideChecks {
			e.mulAdd(p.polys.want[c][:], poly, k.tiles[c][in*tileSize:][:tileSize])
		}
		e.store(poly)
		e.pack(request[in*polyBytes:], poly)
	}
}

// check reports whether result and hint are the right answer to the request. It does not use the
// secret of the encryption, and does the same work for every answer.
func (p *preparation) check(result, hint []byte) bool {
	k, e, g := p.key, p.key.engine, p.key.tiling
	wrong := p.combine(&p.polys.results, result, g.high*Batch)
	wrong |= p.combine(&p.polys.hints, hint, degree)
	for c := range wideChecks {
		for i, x := range &p.polys.hints[c] {
			wrong |= x ^ k.hints[c][i]
		}
		got, want := p.polys.results[c][:g.high*Batch], p.polys.want[c][:]
		e.evaluate(got, g.high)
		e.store(want)
		for point := range g.high {
			for b, x := range got[point*Batch:][:Batch] {
				for j := range g.wide {
					x = subQ(x, want[(point*g.wide+j)*Batch+b])
				}
				wrong |= x
			}
		}
	}
	return wrong == 0
}

// combine sums the parts of a message, n residues for each row of tiles, times the key's factors.
// It returns 0 if all residues are canonical.
func (p *preparation) combine(sums *[wideChecks][degree]uint64, message []byte, n int) uint64 {
	k, e, part := p.key, p.key.engine, p.polys.poly[:n]
	invalid := uint64(0)
	for out := range k.tiling.outs {
		invalid |= e.unpack(part, message[out*wideBytes(n):])
		e.load(part)
		for c := range sums {
			e.mulAdd(sums[c][:n], part, k.tileFactors[c][out:out+1])
		}
	}
	for c := range sums {
		e.store(sums[c][:n])
	}
	return invalid
}

// decrypt sets products to those of the matrix and each mask, from an answer that has been checked.
func (p *preparation) decrypt(products []uint32, result, hint []byte) {
	g, rows := p.key.tiling, p.key.shape.Rows
	for out := range g.outs {
		phases, first := p.phases(result, hint, out), out*g.high
		for b := range Batch {
			to := products[b*rows+first:][:min(g.high, rows-first)]
			for i := range to {
				to[i] = decode(phases[i*Batch+b])
			}
		}
	}
}

// phases returns the encoded products of a row of tiles with their noise, Batch for each row.
func (p *preparation) phases(result, hint []byte, out int) []uint64 {
	e, g := p.key.engine, p.key.tiling
	pad, phases := p.polys.poly[:], p.polys.other[:g.high*Batch]
	e.unpack(pad, hint[out*polyBytes:])
	e.ring.Mul(pad, pad, p.polys.secret[:])
	e.ring.Inverse(pad, pad)
	e.unpack(phases, result[out*g.resultBytes():])
	for i := range g.high {
		row := phases[i*Batch:][:Batch]
		e.ring.Sub(row, row, pad[g.power(i, 0)*Batch:][:Batch])
	}
	return phases
}
