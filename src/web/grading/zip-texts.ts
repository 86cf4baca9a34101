// Packs the feedback files into a zip archive.
import { BlobWriter, TextReader, ZipWriter } from "@zip.js/zip.js/lib/zip-core-custom.js";

/** `texts` maps paths to contents. The files are small, so they are stored uncompressed. */
export async function zipTexts(texts: ReadonlyMap<string, string>): Promise<Blob> {
	const zip = new ZipWriter(new BlobWriter("application/zip"), {
		level: 0,
		dataDescriptor: false,
		useWebWorkers: false,
	});
	for (const [path, text] of texts) await zip.add(path, new TextReader(text));
	return zip.close();
}
