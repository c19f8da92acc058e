package replica

// Room returns how many bytes of new work this node would store now. Cached copies count as free.
func (s *Store) Room() (int64, error) {
	disk, err := s.local.Stats()
	if err != nil {
		return 0, err
	}

	room := disk.FreeBytes - disk.FloorBytes
	if disk.BytesMax > 0 {
		room = min(room, disk.BytesMax-disk.Bytes-disk.UploadBytes)
	}

	_, cached := s.cache.size()
	return max(0, room+cached), nil
}
