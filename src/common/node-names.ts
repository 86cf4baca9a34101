// Default names of nodes: people from the history of Mersenne numbers.

const NAMES = (
	"Euclid Mersenne Fermat Euler Lucas Lehmer Pervushin Powers Cole Robinson Riesel Hurwitz " +
	"Gillies Tuckerman Noll Nickel Nelson Slowinski Colquitt Gage Woltman Crandall Fagin Kurowski " +
	"Cataldi Regius Landry Seelhoff Catalan Kraitchik Uhler Brillhart Welsh Armengaud Spence Clarkson " +
	"Hajratwala Cameron Shafer Findley Nowak Cooper Boone Elvenich Strindmo Pace Laroche Durant"
).split(" ");

/** The default name of the node with this id. The same id always gets the same name, and id 1 gets the first. */
export function defaultName(id: number): string {
	return NAMES[(id + NAMES.length - 1) % NAMES.length]!;
}
