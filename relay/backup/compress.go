package backup

import "github.com/klauspost/compress/zstd"

// newEncoder returns an encoder for one goroutine. It uses the fastest level, because the node also serves requests.
func newEncoder() (*zstd.Encoder, error) {
	return zstd.NewWriter(nil,
		zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(chunkSize))
}

// newDecoder returns a decoder that refuses to make more than maxFrame bytes of a frame. It starts no goroutine, so it
// doesn't have to be closed.
func newDecoder() (*zstd.Decoder, error) {
	return zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(maxFrame))
}

// chunk writes a part of a section as one frame. Each chunk is compressed alone. Secrets and events are in different
// sections, so the size of a backup doesn't show whether an event resembles a secret.
func (w *writer) chunk(b []byte) {
	if w.encoder != nil {
		w.compressed = w.encoder.EncodeAll(b, w.compressed[:0])
		b = w.compressed
	}
	w.frame(b)
}

// chunk returns the next part of a section, or nothing at its end. The result is valid until the next call.
func (r *Reader) chunk() ([]byte, error) {
	b, err := r.frame()
	if err != nil {
		return nil, err
	}
	if r.decoder == nil || len(b) == 0 {
		return b, nil
	}

	b, err = r.decoder.DecodeAll(b, r.decompressed)
	if err != nil || len(b) == 0 {
		return nil, errDamaged
	}
	return b, nil
}
