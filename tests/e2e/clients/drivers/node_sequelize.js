// Sequelize: schema synchronization, enums, associations and introspection.
const { Sequelize, DataTypes, Op } = require('sequelize');
const { PGUSER, PGHOST, PGPORT, PGDATABASE } = process.env;
const db = new Sequelize(`postgres://${PGUSER}@${PGHOST}:${PGPORT}/${PGDATABASE}`,
  { logging: false, define: { timestamps: false } });
const show = (...values) => console.log(JSON.stringify(values));

function define(moods) {
  const Author = db.define('author', { name: { type: DataTypes.STRING, unique: true }, mood: DataTypes.ENUM(moods) });
  const Book = db.define('book', {
    doc: DataTypes.JSONB,
    tags: DataTypes.ARRAY(DataTypes.TEXT),
    ages: DataTypes.RANGE(DataTypes.INTEGER),
  }, { indexes: [{ fields: ['authorId'] }] });
  Author.hasMany(Book);
  return { Author, Book };
}

(async () => {
  let { Author, Book } = define(['sad', 'glad']);
  await db.sync();
  await db.sync();
  await Author.create({ name: 'a', mood: 'sad', books: [{ doc: { n: 3 }, tags: ['x'], ages: [3, 9] }] }, { include: Book });
  await Author.create({ name: 'a' }).catch((error) => show(error.name, error.fields));
  ({ Author, Book } = define(['sad', 'calm', 'glad']));
  await db.sync({ alter: true });
  show(await Author.upsert({ name: 'a', mood: 'calm' }));
  const where = { 'doc.n': { [Op.gt]: 2 }, tags: { [Op.contains]: ['x'] }, ages: { [Op.contains]: 4 } };
  show(await Author.findAndCountAll({ include: { model: Book, where }, limit: 5 }));
  const schema = db.getQueryInterface();
  for (const column of Object.entries(await schema.describeTable('authors')).sort()) show(...column);
  show((await schema.showIndex('books')).map((index) => index.definition));
  show(await schema.getForeignKeyReferencesForTable('books'));
  const [added, created] = await Author.findOrCreate({ where: { name: 'b' } });
  show(added.name, created, added.id === 4);
  await Author.findOrCreate({ where: { name: 'c' }, defaults: { id: 1 } }).catch((error) => show(error.name));
  await db.drop({});
  await schema.dropAllEnums();
  show(await schema.showAllTables());
  await db.close();
})();
